package releases

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/poll"
)

// A certificate names its request only by CID, and a release is announced with its request. This file
// holds what is done when a member's list of cases was too long to reach that request.

// lookUpLimit is how long one member is asked for single requests.
const lookUpLimit = time.Minute

// withoutRequest returns the releases that holders may follow and whose request is not here, newest first.
func (r *Set) withoutRequest() (out []*Release) {
	for _, c := range r.Certs {
		if _, ok := r.Requests[c.Content.Request]; !ok && !c.Harmless() {
			out = append(out, c)
		}
	}
	slices.SortFunc(out, func(a, b *Release) int {
		return cmp.Or(b.Certified.Compare(a.Certified), a.Content.CID().Compare(b.Content.CID()))
	})
	return out
}

// lookUp asks a member for the wanted requests one by one, until an answer is late. A member that lacks
// one, or is of an earlier version, refuses.
func (r *Set) lookUp(ctx context.Context, m poll.Seat, wanted map[ident.CID]bool) {
	ctx, cancel := context.WithTimeout(ctx, lookUpLimit)
	defer cancel()
	for _, c := range r.withoutRequest() {
		if !wanted[c.Content.Request] {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, poll.AskLimit)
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
// has shown its request.
func (r *Set) Explained(now time.Time) error {
	for _, c := range r.withoutRequest() {
		if !c.TakenBack() && now.Sub(c.Certified) <= ledger.MostTrash {
			return fmt.Errorf("%w: request %.8s has deleted snapshots, but no member has shown it; try again", poll.ErrNoQuorum, c.Content.Request.Hex())
		}
	}
	return nil
}
