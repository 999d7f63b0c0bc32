package requests

import (
	"slices"
	"time"

	"holdfast/ledger"
)

// This file holds the rule of when a request's cooling-off ends, by the times that members name.

// FirstSeen returns when a member first saw the request: the middle one's word, or without any the request's own.
func (k Case) FirstSeen() time.Time { return k.seenAfter(len(k.Views) / 2) }

// AskedAt returns the time to show for a request. A member that joins later, as in place of a dead disk, first sees
// an ended request on that day. So the earliest time counts that an honest member vouches for. The request's own
// time does not, since a thief can backdate it.
func (k Case) AskedAt() time.Time {
	if k.State.Open() {
		return k.FirstSeen()
	}
	return k.seenAfter(k.liars())
}

// seenAfter returns when the request was seen by the member that came after so many others, or else by the last.
func (k Case) seenAfter(others int) time.Time {
	if len(k.Views) == 0 {
		return ledger.Time(k.Request.Clock)
	}
	var all []time.Time
	for _, v := range k.Views {
		all = append(all, v.First)
	}
	slices.SortFunc(all, time.Time.Compare)
	return all[min(others, len(all)-1)]
}

// CoolsUntil returns when enough members will have waited for the cooling-off of the
// charter in force, by their own clocks; false while too few have begun to.
func (k Case) CoolsUntil(ch ledger.Charter) (time.Time, bool) {
	members, cooling := k.wait(ch)
	return k.cooled(members, cooling, len(ch.Guardians) > 0)
}

// Soonest is CoolsUntil if those members that can lie do not wait, whatever they say.
func (k Case) Soonest(ch ledger.Charter) (time.Time, bool) {
	members, cooling := k.wait(ch)
	return k.cooled(max(1, members-k.liars()), cooling, len(ch.Guardians) > 0)
}

// wait returns how many members must have waited, and for how long. A rescue takes fewer and longer,
// and an overridden veto longer.
func (k Case) wait(ch ledger.Charter) (members int, cooling time.Duration) {
	if k.Request.Rescues() {
		return ledger.RescueQuorum(k.Members), ch.RescueWait()
	}
	if k.Needs == ledger.NeedsApprovals {
		return k.Quorum, 0
	}
	if k.Overridden {
		return k.Quorum, max(ch.Terms().Cooling, ledger.RequestLife)
	}
	return k.Quorum, ch.Terms().Cooling
}

// cooled returns when so many members will have waited.
func (k Case) cooled(members int, cooling time.Duration, guardians bool) (time.Time, bool) {
	var begun []time.Time
	earliest := ledger.Time(k.Request.Clock).Add(-ledger.ClockSkew) // no honest member takes it before
	for _, v := range k.Views {
		from := v.First
		if guardians {
			from = v.Approved
		}
		if !from.IsZero() {
			begun = append(begun, from)
		}
	}
	if len(begun) < members || k.Request.Kind == ledger.RequestExpiry {
		return time.Time{}, false
	}
	slices.SortFunc(begun, time.Time.Compare)
	if begun[members-1].Before(earliest) {
		return earliest.Add(cooling), true
	}
	return begun[members-1].Add(cooling), true
}
