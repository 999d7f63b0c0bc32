package friendrpc

import (
	"cmp"
	"slices"
	"sync"
)

// This file holds the rule of how the spaces share the server's connections. After a crash or a new address, a client's
// old connections look open for minutes, so a new one must be able to replace them.

// share is the writer of a space, its reading line, or its owner keys. They count apart, so that a stolen kit cannot
// push out the new writer, or a recovery with a new reading line.
type share struct {
	space          SpaceID
	right          Right
	hasReadingLine bool
}

type visits struct {
	limit int

	mu  sync.Mutex
	all []*visit
}

// add returns ErrBusy if there is no room, and no connection must yield.
//
// SPEC: At a limit, a new connection replaces the quietest one that must yield.
func (s *visits) add(v *visit) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	counts := map[share]int{}
	for _, other := range s.all {
		counts[other.share]++
	}
	own := counts[v.share]
	if own >= maxPerShare || len(s.all) >= s.limit {
		yielding := slices.DeleteFunc(slices.Clone(s.all), func(other *visit) bool {
			if own >= maxPerShare {
				return other.share != v.share
			}
			return counts[other.share] < own+2 && other.progress.silence() < idleAfter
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
