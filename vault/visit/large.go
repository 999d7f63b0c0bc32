package visit

import (
	"context"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
)

// unusual is releases.Set.Unusual for a visitor, who keeps no lanes.
func (v *Visit) unusual(ctx context.Context, cases []requests.Case) map[ident.CID]bool {
	var unproved []releases.Expiry
	for _, k := range cases {
		if k.Request.Kind == ledger.RequestExpiry && len(k.Releases) == 0 && len(k.Undoable()) > 0 {
			unproved = append(unproved, releases.Expiry{Request: k.Request, At: k.FirstSeen()})
		}
	}
	lanes := sync.OnceValue(func() []descent { return v.descents(ctx) })
	out := v.releases.FarLarger(v.council, v.charterNamed, unproved, func(wanted map[ident.CID]bool, since time.Time) map[ident.CID]time.Time {
		return v.made(ctx, lanes(), wanted, since)
	})
	for request, silent := range v.tookFromSilent(ctx, cases, lanes) {
		out[request] = out[request] || silent
	}
	return out
}

// madeLimit is how long snapshots are looked up. One that is not found by then counts toward news.
const madeLimit = time.Minute

// made is releases.Made. It reads the lanes in turns, so that none is read much further down than the oldest snapshot.
func (v *Visit) made(ctx context.Context, lanes []descent, wanted map[ident.CID]bool, since time.Time) map[ident.CID]time.Time {
	ctx, cancel := context.WithTimeout(ctx, madeLimit)
	defer cancel()
	out, isWanted := map[ident.CID]time.Time{}, func(l history.Link) bool { return wanted[l.CID] }
	for lanes = slices.Clone(lanes); len(lanes) > 0 && len(out) < len(wanted); lanes = lanes[1:] {
		d := lanes[0]
		page := v.descend(ctx, &d, isWanted)
		for _, l := range page {
			if isWanted(l) {
				out[l.CID] = releases.MadeAt(l)
			}
		}
		if len(page) > 0 && !releases.MadeAt(d.lowest).Before(since) {
			lanes = append(lanes, d)
		}
	}
	return out
}
