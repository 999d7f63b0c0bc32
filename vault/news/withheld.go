package news

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
)

// An expiry passes at once, so a thief can collect its certificate unseen and hand it in after the owner has
// revoked the device and found the trash empty. Members cannot refuse it: to one that was away, every
// certificate comes late.
//
// SPEC: Automatic expiry is announced while it can be undone if its request is vetoed, if the requester has lost
// the right, or if its trash time began under a later charter.

// endedExpiry returns whether a request is for automatic expiry and has ended. Trash times that began
// before since are no news.
func (c Chronicle) endedExpiry(grants ledger.GrantView, k requests.Case, superseded map[ident.CID]time.Time) (since time.Time, ended bool) {
	if !c.routine(k) {
		return since, false
	}
	_, enrolled, revoked := grants.Grant(k.Request.By) // a visitor knows no devices
	if len(k.Vetoes) > 0 || (enrolled || revoked) && ledger.CheckAsker(grants, k.Request, c.Now) != nil {
		return since, true
	}
	since, ended = superseded[k.Request.Charter]
	return since, ended
}

// superseded returns when each earlier charter ended. The owner's key dates a successor as it likes, so the
// earliest date of all later ones counts.
func (c Chronicle) superseded() map[ident.CID]time.Time {
	entered := map[ident.CID]int64{}
	for _, l := range c.Owner {
		if l.Entry.Kind.Succeeds() {
			entered[l.Entry.Charter] = l.Entry.Clock
		}
	}
	ends, earliest := map[ident.CID]time.Time{}, int64(ledger.Never)
	for _, ch := range slices.Backward(c.Charters[1:]) {
		made, ok := entered[ch.Prev]
		if !ok {
			made = ch.Created // long before its entry, if it has waited
		}
		earliest = min(earliest, made)
		ends[ch.Prev] = ledger.Time(earliest).Add(-ledger.ClockSkew)
	}
	return ends
}

// inTrashSince reports whether an undo may still keep the shards of one of a case's releases, and f+1 members began
// its trash time after a moment. New members alone are no reason: they begin that of every old release.
func (c Chronicle) inTrashSince(k requests.Case, since time.Time) bool {
	return slices.ContainsFunc(k.Announced(), func(r ident.CID) bool {
		end := c.undoEnd[r]
		inTime := c.Now.Before(end.Possible) || c.Now.Before(end.Next) // strangers and liars can deny a quorum
		return inTime && c.Now.Before(end.Vouched) && end.Vouched.After(since.Add(c.trash(k.Request.Charter)))
	})
}
