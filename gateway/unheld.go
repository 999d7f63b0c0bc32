package gateway

import (
	"context"
	"time"

	"holdfast/gateway/bucketpast"
	"holdfast/gateway/bucketvault"
)

// This file notes since when locked versions wait for their holds. Other commands judge that time, because a
// gateway that has stopped, or whose upkeep hangs, reports no failure.

const (
	unheldEvery = time.Hour
	unheldTime  = 2 * time.Second // for the look at a stop
)

func (g *Gateway) watchUnheld(ctx context.Context, s *bucketvault.Store) error {
	var seen uint64
	return every(ctx, "look for locks without holds", unheldEvery, func() {
		if records := s.Stats().Records; records != seen {
			seen = records
			g.lookForUnheld(ctx, s)
		}
	})
}

func (g *Gateway) lookForUnheld(ctx context.Context, s *bucketvault.Store) {
	if s.Stats().Standby {
		return
	}
	if unheld, err := bucketpast.Unheld(ctx, s.Store, s.Vault.Now()); err == nil { // otherwise the last result stands
		g.noteUnheld(unheld)
	}
}

func (g *Gateway) noteUnheld(unheld bool) {
	g.saving.Lock()
	if !unheld {
		g.unheld = time.Time{}
	} else if g.unheld.IsZero() {
		g.unheld = g.now()
	}
	g.saving.Unlock()
	g.saveReport(false)
}

// leaveReport is for a gateway that has stopped its work, and has not closed its store yet.
func (g *Gateway) leaveReport(ctx context.Context) {
	if s := g.Store(); s != nil && !g.cfg.ReadOnly {
		ctx, cancel := context.WithTimeout(ctx, unheldTime)
		defer cancel()
		if !g.cfg.Standby { // a successor waits, and looks for itself
			g.lookForUnheld(ctx, s)
		}
		g.checkLost(s.Stats().Losses)
		g.checkChanges(s.Stats().Changes)
	}
	g.saveReport(true)
}
