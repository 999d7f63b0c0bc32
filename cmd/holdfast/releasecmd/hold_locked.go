package releasecmd

import (
	"cmp"
	"context"
	"errors"

	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/replica/releases"
)

// listLockedHolds prints the holds that keep locked versions of buckets, and enters those into a report.
func listLockedHolds(ctx context.Context, a *cli.App, s *vault.Session, st poll.Standing, r datakind.Report) {
	if !s.Catalog.HasBuckets() {
		for _, k := range datakind.InBuckets() {
			r.Handle(k, 0)
		}
		return
	}
	kept, now := s.Replica.History.Kept(), s.Replica.Options.Now()
	for _, l := range commits.Held(ctx, s.Replica) {
		if k := kept[l.CID]; now.Before(ledger.Time(k.Until)) {
			l.Time = cmp.Or(l.Time, releases.MadeAt(l))
			printHeld(a, catalog.Snapshot{Link: l}, k, now)
		}
	}
	held, waiting, err := countHeld(ctx, s, st)
	switch r.Handle(datakind.LockedVersions, held); {
	case errors.Is(err, tablestore.ErrNoTable):
	case err != nil:
		r.Leave("their holds are listed, but not all could be counted: "+prose.OneLine(err.Error()), datakind.LockedVersions)
	case waiting > 0:
		r.Leave(a.Sprintf("the gateway's next upkeep makes the holds of %d; %v lists all", waiting, remedy.Command{"bucket", "locked"}),
			datakind.LockedVersions)
	case held > 0:
		a.Say("%v lists the locked versions", remedy.Command{"bucket", "locked"})
	}
}

// countHeld counts the locked versions that have a hold, and those that wait for one.
func countHeld(ctx context.Context, s *vault.Session, st poll.Standing) (held, waiting int64, err error) {
	t, set, err := snaps.OpenLocked(ctx, s, st)
	if err != nil {
		return 0, 0, err
	}
	defer t.Close()
	for v, err := range set.Versions(ctx, "") {
		switch {
		case err != nil:
			return held, waiting, err
		case v.Hold.Defined():
			held++
		default:
			waiting++
		}
	}
	return held, waiting, cmp.Or(t.Doubt, set.Doubt)
}
