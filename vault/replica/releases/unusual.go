package releases

import (
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// Unusual returns the requests for automatic expiry that are news to a device: those that are far larger than
// usual, and those that have taken snapshots of a silent device.
func (r *Set) Unusual(c poll.Council, lanes Lanes, charters CharterBy) map[ident.CID]bool {
	if len(r.Certs) == 0 {
		return nil // a vault may have a million entries to go through
	}
	out := r.FarLarger(c, charters, nil, func(wanted map[ident.CID]bool, since time.Time) map[ident.CID]time.Time {
		return madeIn(lanes, wanted, since)
	})
	from := r.SilentFrom(charters, c.Now())
	latest := slices.MaxFunc(append(slices.Collect(maps.Values(from)), time.Time{}), time.Time.Compare)
	for lane, links := range lanes {
		var head history.Link
		for _, head = range slices.Backward(links) {
			if head.ShowsLife() {
				break
			}
		}
		if last := MadeAt(head); lane != c.InForce.Owner && last.Before(latest) {
			r.AddSilent(out, from, links, last)
		}
	}
	return out
}

// madeIn is Made for the snapshots that are in the lanes.
func madeIn(lanes Lanes, wanted map[ident.CID]bool, since time.Time) map[ident.CID]time.Time {
	out := map[ident.CID]time.Time{}
	for _, links := range lanes {
		for i := len(links) - 1; i >= 0 && len(out) < len(wanted) && !MadeAt(links[i]).Before(since); i-- {
			if wanted[links[i].CID] {
				out[links[i].CID] = MadeAt(links[i])
			}
		}
	}
	return out
}
