package gateway

import (
	"context"
	"fmt"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketpast"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/bg"
	"holdfast/vault/deletion/longpast"
)

// lastHoldTime is how long the month's hold may delay a stop.
const lastHoldTime = 10 * time.Second

// holdBeforeStop makes the month's hold for a writer that has not run long enough for its upkeep to do so.
// A gateway of a pair leaves that to its successor.
func (c Config) holdBeforeStop(ctx context.Context, s *bucketvault.Store) {
	if c.ReadOnly || c.Standby || s.State().Stale {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, lastHoldTime)
	defer cancel()
	if _, err := bucketpast.Of(s).HoldLongPast(ctx); err != nil {
		c.Options.Warn(fmt.Sprintf("this month's state may not be held, and the next gateway tries again: %v", err))
	}
}

// CompactHeld compacts the logs now, also those of held states.
func CompactHeld() Task[struct{}, tablestore.Compacted] {
	run := func(ctx context.Context, s *bucketvault.Store, _ struct{}, _ Streams) (tablestore.Compacted, error) {
		if _, err := s.Commit(ctx); err != nil { // only committed logs are compacted
			return tablestore.Compacted{}, err
		}
		return bucketpast.Of(s).CompactHeld(ctx)
	}
	return Task[struct{}, tablestore.Compacted]{Name: "compact-held", Writes: true, Run: run}
}

// checkLongPast reports what a trustee finds about the held states.
func (g *Gateway) checkLongPast(ctx context.Context, s *bucketvault.Store) error {
	t := bucketpast.Trustee{Store: s.Store, Vault: s.Vault, File: g.cfg.Home.TrusteePastFile(g.cfg.Name)}
	return every(ctx, "check the monthly states", 5*time.Minute, func() {
		found, err := t.Look(ctx)
		if err != nil && ctx.Err() == nil {
			g.warn("this gateway may forget which monthly states it expects: %v", err)
		}
		g.report(longpast.TrusteeAlarm, found...)
	}, bg.AtOnce())
}
