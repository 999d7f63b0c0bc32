package keeprpc

import (
	"cmp"
	"slices"
	"sync"
)

// This file holds the rule of how the spaces share the server's connections. After a crash or a new address, a client's
// old connections look open for minutes, so a new one must be able to replace them.

type visits struct {
	mu  sync.Mutex
	all []*visit
}

// add returns ErrBusy if there is no room, and no connection must yield.
//
// SPEC: At a limit, a new connection ends the quietest one of its own space, of a space that has at least two more, or of those that are idle.
func (s *visits) add(v *visit) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	counts := map[SpaceID]int{}
	for _, other := range s.all {
		counts[other.space]++
	}
	own := counts[v.space]
	if own >= maxPerSpace || len(s.all) >= maxConnections {
		yielding := slices.DeleteFunc(slices.Clone(s.all), func(other *visit) bool {
			if own >= maxPerSpace {
				return other.space != v.space
			}
			return counts[other.space] < own+2 && other.progress.silence() < idleAfter
		})
		if len(yielding) == 0 {
			return ErrBusy
		}
		victim := slices.MaxFunc(yielding, func(a, b *visit) int { return cmp.Compare(a.progress.silence(), b.progress.silence()) })
		victim.channel.Close()
		s.all = slices.DeleteFunc(s.all, func(other *visit) bool { return other == victim })
	}
	s.all = append(s.all, v)
	return nil
}

func (s *visits) remove(v *visit) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = slices.DeleteFunc(s.all, func(other *visit) bool { return other == v })
}
