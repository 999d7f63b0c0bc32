package news

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/history"
	"holdfast/vault/requests"
)

// An expiry passes at once, so a thief can collect its certificate unseen and hand it in after the owner has
// revoked the device and found the trash empty. Members cannot refuse it: to one that was away, every
// certificate comes late.
//
// SPEC: Routine expiry is announced while it can be undone if its request is vetoed, if the requester has lost
// the right, or if its trash time began under a later charter.

// endedExpiry returns whether a request is for routine expiry and has ended. Trash times that began
// before since are no news.
func (c Chronicle) endedExpiry(grants ledger.GrantView, k requests.Case) (since time.Time, ended bool) {
	if !c.routine(k) {
		return since, false
	}
	_, enrolled, revoked := grants.Grant(k.Request.By) // a visitor knows no devices
	if len(k.Vetoes) > 0 || (enrolled || revoked) && ledger.CheckAsker(grants, k.Request, c.Now) != nil {
		return since, true
	}
	i := slices.IndexFunc(c.Charters, func(ch ledger.Charter) bool { return ch.Prev == k.Request.Charter })
	if i < 1 {
		return since, false
	}
	made := c.Charters[i].Created // long before its entry, if it has waited
	if j := slices.IndexFunc(c.Owner, func(l history.Link) bool {
		return l.Entry.Kind.Succeeds() && l.Entry.Charter == k.Request.Charter
	}); j >= 0 {
		made = c.Owner[j].Entry.Clock
	}
	return ledger.Time(made).Add(-ledger.ClockSkew), true
}

// inTrashSince reports whether a quorum may still undo one of a case's releases, and an honest member began
// its trash time after a moment. New members alone are no reason: they begin that of every old release.
func (c Chronicle) inTrashSince(k requests.Case, since time.Time) bool {
	return slices.ContainsFunc(k.Announced(), func(r ident.CID) bool {
		end := c.undoEnd[r]
		return c.Now.Before(end.Possible) && c.Now.Before(end.Vouched) && end.Vouched.After(since.Add(c.trash(k.Request.Charter)))
	})
}
