//go:build slow

package linesearch

import (
	"context"
	"slices"
	"strings"
	"time"

	"holdfast/node/drain"
	"holdfast/testnet/stories/streettest"
)

const (
	// drainLook is how often the story reads what a drain waits for.
	drainLook = 30 * time.Second
	// drainLimit is beyond the bound of every seed. A drain that never ends would else hold up the search for ever.
	drainLimit = 90 * time.Minute
)

// awaitDrain runs the command that follows a drain. It does not sit out a fixed wait for a gateway that has stopped.
func (w *world) awaitDrain(leaver *shop, right []int) {
	ctx, cancel := context.WithCancel(w.Context())
	defer cancel()
	ended := make(chan streettest.Result, 1)
	go func() { ended <- leaver.Try(ctx, "node", "drain", "--json") }()
	for began := time.Now(); ; {
		select {
		case r := <-ended:
			w.judgeResult(leaver, r, right)
			return
		case <-time.After(drainLook):
		}
		d := leaver.NodeStatus().Drain
		isFixed := w.keepsMissedLog(leaver, d) || w.keepsCutCommit(d)
		if !isFixed && time.Since(began) < drainLimit {
			continue
		}
		cancel()
		<-ended
		if !isFixed {
			w.Fatalf("drain: it does not end: %+v", d)
		}
		w.Logf("drain: %s has no shard left, and has a fixed wait: %s", leaver.Name, waitsOf(d))
		return
	}
}

// keepsMissedLog reports whether a shop waits only with logs whose closing it has missed during a trouble. It keeps
// those for a tenth of repair_after, which is 2.4 hours.
func (w *world) keepsMissedLog(leaver *shop, d *drain.Status) bool {
	if _, wasTroubled := w.excused[leaver]; !wasTroubled || !hasNoShard(d) {
		return false
	}
	open := slices.DeleteFunc(slices.Clone(d.Vaults), func(v drain.VaultStatus) bool { return v.Empty })
	return len(open) == 1 && strings.Contains(open[0].Waits, "wait for the gateway's next commit")
}

// keepsCutCommit reports whether a drain waits only for the hour in which a commit may still be certified. A gateway that
// stops gives its commit 25 seconds, and those are as few as five round trips behind a full queue.
func (w *world) keepsCutCommit(d *drain.Status) bool {
	if !w.wasCommitCut || !w.owner.Line.Busy || !hasNoShard(d) {
		return false
	}
	return strings.Contains(d.Waits, "may be under way: vault "+w.vaults[w.owner])
}

func hasNoShard(d *drain.Status) bool { return d != nil && d.Shards == 0 }

func waitsOf(d *drain.Status) string {
	text := d.Waits
	for _, v := range d.Vaults {
		text += v.Waits
	}
	return text
}
