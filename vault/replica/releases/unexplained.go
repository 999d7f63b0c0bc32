package releases

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// A certificate names its request only by CID, and a release is announced with its request. This file
// holds what is done when a member's list of cases was too long to reach that request.

// lookUpLimit is how long one member is asked for single requests.
const lookUpLimit = time.Minute

// withoutRequest returns the releases that holders may follow and whose request is not here: late ones
// first, then the newest.
func (r *Set) withoutRequest() (out []*Release) {
	for _, c := range r.Certs {
		if _, ok := r.Requests[c.Content.Request]; !ok && !c.Harmless() {
			out = append(out, c)
		}
	}
	slices.SortFunc(out, func(a, b *Release) int {
		if a.late != b.late {
			if a.late {
				return -1
			}
			return 1
		}
		return cmp.Or(b.Certified.Compare(a.Certified), a.Content.CID().Compare(b.Content.CID()))
	})
	return out
}

// markLate asks the members which old releases without a request are still in the trash. A liar can withhold
// a certificate for longer than any trash time, which starts only when a member gets it.
func (r *Set) markLate(ctx context.Context, c poll.Council) {
	var old []ident.CID
	for _, one := range r.withoutRequest() {
		if !one.TakenBack() && !one.archived && c.Now().Sub(one.Certified) > ledger.MostTrash {
			old = append(old, one.Content.CID())
		}
	}
	for some := range slices.Chunk(old, ledger.MaxStates) {
		said := c.ReleaseStates(ctx, some)
		for i, id := range some {
			inTrash := 0
			for _, st := range said {
				if st.States[i].State == ledger.ReleaseCertified && st.Clock < st.States[i].Until {
					inTrash++
				}
			}
			r.Certs[id].late = inTrash >= c.Alarming()
		}
	}
}

// lookUp asks a member for the wanted requests one by one, until an answer is late. A member that lacks
// one, or lacks the verb, refuses.
func (r *Set) lookUp(ctx context.Context, m poll.Seat, wanted map[ident.CID]bool) {
	ctx, cancel := context.WithTimeout(ctx, lookUpLimit)
	defer cancel()
	for _, c := range r.withoutRequest() {
		if !wanted[c.Content.Request] {
			continue
		}
		limited, cancel := pace.Within(ctx, poll.AskLimit)
		page, err := m.Cases(limited, c.Content.Vault, c.Content.CID())
		late := limited.Err() != nil
		cancel()
		if err == nil && len(page) > 0 {
			if k, err := ledger.VerifyCase(page[0], c.Content.Vault); err == nil {
				r.explain(wanted, k.Request)
			}
		}
		if late {
			return
		}
	}
}

// Explained returns an error if a release that may still be undone cannot be announced, because no member
// has shown its request, or its certificate may not have arrived.
func (r *Set) Explained(now time.Time) error {
	for _, c := range r.withoutRequest() {
		if !c.TakenBack() && !c.archived && (c.late || now.Sub(c.Certified) <= ledger.MostTrash) {
			return fmt.Errorf("%w: request %.8s has deleted snapshots, but no member has shown it; try again", poll.ErrNoQuorum, c.Content.Request.Hex())
		}
	}
	if r.unread {
		return fmt.Errorf("%w: a member's list of deletions did not arrive in full; try again", poll.ErrNoQuorum)
	}
	return nil
}
