package shardserver

import (
	"context"
	"time"
)

// This file holds the rule of how a holder learns a charter that takes longer than a peer waits.
// No other loop visits a vault that has no shard here, so its new members could never repair.
//
// SPEC: If five seconds are not enough, the holder goes on asking in the background, for one vault of each subnet at a time.

const (
	slowLearnLimit = 20 * time.Minute
	slowLearners   = 32 // subnets at once; listed vaults are not limited
)

// learnSlowly goes on asking for the charters of a session's vault, unless its subnet has no turn.
func (l *CharterLearner) learnSlowly(s *session) {
	vault, turn := s.vault, s.from()
	l.mu.Lock()
	defer l.mu.Unlock()
	if turn == "" {
		turn = vault.String()
	} else if len(l.slow) >= slowLearners {
		return
	}
	if l.slow[turn] {
		return
	}
	if l.slow == nil {
		l.slow = map[string]bool{}
	}
	l.slow[turn] = l.learners.Go("learn a charter", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, slowLearnLimit)
		defer cancel()
		_, _ = l.Charters.Newest(ctx, vault) // it saves what is proved, and the peer's next try repeats a failure
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.slow, turn)
		return nil
	})
}

// Run owns the inquiries in the background: when ctx ends, it stops them and waits for them.
func (l *CharterLearner) Run(ctx context.Context) error {
	<-ctx.Done()
	return l.learners.Close(context.WithoutCancel(ctx))
}
