package p2p

import (
	"context"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

type silencesKey struct{}

// ShareSilences returns a context whose hosts tell each other which dials have run out of time. A command such as a
// move makes many hosts, and each would else wait for the same dead node in its look-ups.
//
// SPEC: The hosts of one command share which dials have run out of time.
func ShareSilences(ctx context.Context) context.Context {
	return context.WithValue(ctx, silencesKey{}, newSilences())
}

// silences has when the last dial of each node ran out of time, unless the node has said hello since.
type silences struct {
	mu sync.Mutex
	at map[peer.ID]time.Time
}

func newSilences() *silences { return &silences{at: map[peer.ID]time.Time{}} }

func silencesOf(ctx context.Context) *silences {
	if shared, ok := ctx.Value(silencesKey{}).(*silences); ok {
		return shared
	}
	return newSilences()
}

func (s *silences) note(p peer.ID, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	forgetOne(s.at, p)
	s.at[p] = now
}

func (s *silences) forget(p peer.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.at, p)
}

// of returns the zero time for a node that is not silent.
func (s *silences) of(p peer.ID) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.at[p]
}
