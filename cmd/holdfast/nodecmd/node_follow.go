package nodecmd

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/app/leaving"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/drain"
)

// drainEvery is how often progress is asked for.
const drainEvery = 500 * time.Millisecond

// drainStuck is after how long without progress it is said what may be in the way.
const drainStuck = time.Minute

// drainPrinter is what a command says about the drain that it follows.
type drainPrinter interface {
	over(d drain.Status) bool // the command waits no longer
	end(ctx context.Context, d drain.Status) error
	progress(ctx context.Context, d drain.Status) (changed bool)
}

// followDrain prints progress until the printer has seen enough.
func followDrain(ctx context.Context, a *cli.App, dir string, without []ident.CID, p drainPrinter) error {
	tick := time.NewTicker(drainEvery)
	defer tick.Stop()
	paused, stuck := "", time.After(drainStuck)
	for {
		s, err := node.Ask(ctx, dir)
		unread := s.Drain != nil && slices.ContainsFunc(without, func(v ident.CID) bool { return !slices.Contains(s.Drain.Without, v.String()) })
		switch {
		case errors.Is(err, node.ErrNotRunning):
			return exit.WithRemedy(err, exit.Failed, remedy.Stepf("the drain starts when the node runs: %v; to cancel it, use --cancel", remedy.Command{"node", "run"}))
		case err != nil && ctx.Err() == nil && !errors.Is(err, node.ErrSilent):
			return err
		case err != nil, unread:
		case s.Drain != nil && p.over(*s.Drain):
			return p.end(ctx, *s.Drain)
		case s.Drain != nil && s.Drain.Receipt != "" && !s.Drain.Done:
			return endUnconfirmed(a, *s.Drain)
		case s.State == node.StatePaused:
			paused = sayOnce(a, paused, "the volume is unavailable, and the drain continues when it is back: "+s.Reason)
		case s.Drain != nil:
			if changed := p.progress(ctx, *s.Drain); !waitsForVaults(*s.Drain) {
				stuck = nil // what is waited for is in the text
			} else if changed {
				stuck = time.After(drainStuck)
			}
		}
		select {
		case <-ctx.Done():
			return exit.WithHint(ctx.Err(), exit.Interrupted, "the drain continues; run the same command to follow it, or add --cancel to stop it")
		case <-stuck:
			a.Say("%s", cmp.Or(leaving.OwnObstacle(dir), a.Sprintf("%v", stuckHint(unread))))
		case <-tick.C:
		}
	}
}

func waitsForVaults(d drain.Status) bool {
	return d.Shards > 0 || slices.ContainsFunc(d.Vaults, func(v drain.VaultStatus) bool { return !v.Empty })
}

// stuckHint says what may be in the way. Unread says that the node has not taken up --without.
func stuckHint(unread bool) remedy.Remedy {
	if unread {
		return remedy.Stepf("the running node ignores --without; upgrade and restart it")
	}
	return remedy.Stepf("no shard has moved for a minute; other nodes may be full, or keep their last free space for others; ask the vaults' owners to run %v, which names their next step; --without VAULT leaves out a vault that is abandoned", remedy.Command{"status"})
}
