package devices

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica"
)

// Unfinished is an entry that members have voted for and that no quorum has certified: its
// device died on the way. It may still be certified, so members release nothing that it
// refers to.
type Unfinished struct {
	Device  ident.PublicKey
	Name    string // of the device
	Revoked bool   // it cannot finish it any more
	Entry   ident.CID
	Since   time.Time // on the device's clock; zero if no member hands the entry out
	Members int       // that have voted for it
}

// UnfinishedEntries returns the entries of all devices but this one that were unfinished at the
// last Sync, the oldest first.
//
// SPEC: An entry that the member voted for counts as a snapshot until an entry above it is certified, or until the
// next charter.
// That charter fixes the lane's end by the freezes of a quorum, and everything above it is void.
func UnfinishedEntries(ctx context.Context, rep *replica.Replica) []Unfinished {
	var out []Unfinished
	for _, a := range rep.Heard() {
		if a.Err != nil {
			continue
		}
		limited, cancel := pace.Within(ctx, poll.AskLimit) // a liar can name thousands
		for _, h := range a.Value.Lanes {
			lock := rep.History.OpenLock(a.Value, h.Lane)
			if lock == (ledger.Lock{}) || h.Lane == rep.Device() {
				continue
			}
			i := slices.IndexFunc(out, func(u Unfinished) bool { return u.Entry == lock.Entry })
			if i < 0 {
				g, _, revoked := rep.History.GrantOf(h.Lane)
				out = append(out, Unfinished{Device: h.Lane, Name: g.Name, Revoked: revoked, Entry: lock.Entry})
				i = len(out) - 1
			}
			out[i].Members++
			if out[i].Since.IsZero() {
				out[i].Since = madeAt(limited, rep, a.Member, lock.Entry)
			}
		}
		cancel()
	}
	slices.SortFunc(out, func(a, b Unfinished) int { return cmp.Or(a.Since.Compare(b.Since), a.Entry.Compare(b.Entry)) })
	return out
}

// madeAt returns when an entry was made, as its writer says; zero if the member does not
// show it.
func madeAt(ctx context.Context, rep *replica.Replica, m ledger.Member, entry ident.CID) time.Time {
	p, err := rep.Member(m).Entry(ctx, rep.Vault(), entry)
	if err != nil {
		return time.Time{}
	}
	link, err := ledger.ParseLink(p)
	if err != nil {
		return time.Time{}
	}
	e, err := ledger.VerifyEntry(link.Entry)
	if err != nil || e.CID() != entry {
		return time.Time{}
	}
	return ledger.Time(e.Clock)
}
