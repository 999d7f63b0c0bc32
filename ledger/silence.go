package ledger

import (
	"cmp"
	"slices"
	"time"

	"holdfast/internal/ident"
)

// This file holds the rule of how long a holder counts as silent.
//
// SPEC: Silence counts if at most f members say that the holder serves, and a quorum, or all
// but f of the members other than its operator (at least f+1), report it. Its length is the
// longest that so many confirm. A claim that a holder serves is ignored if it comes from its
// own operator

// Sighting is what one member has found of how a holder serves.
type Sighting struct {
	Operator ident.PublicKey // the member's
	Silent   time.Duration   // how long it has not served; 0 if it serves
	Excused  time.Duration   // how much of that it had announced
}

// Silence is what the members of a vault have found together.
type Silence struct {
	For     time.Duration // 0 if it serves, as far as is known
	Excused time.Duration // how much of that it had announced

	// Unconfirmed: f+1 members say so, and fewer than it takes, because others do not
	// answer. They may all be on the smaller side of a network that is split.
	Unconfirmed bool
}

// Witnesses returns how many members must have found a holder of an operator silent: a
// quorum, or all that are left of the others when f of them are away; f+1 at least.
func (c Charter) Witnesses(holder ident.PublicKey) int {
	others := len(c.Members)
	if _, member := c.Member(holder); member {
		others--
	}
	return max(c.Faults()+1, min(c.Quorum(), others-c.Faults()))
}

// Silence judges what members have found of a holder, one sighting of each.
func (c Charter) Silence(holder ident.PublicKey, seen []Sighting) Silence {
	var silent, unexcused []time.Duration
	serves := 0
	for _, s := range seen {
		if _, member := c.Member(s.Operator); !member || s.Operator == holder && s.Silent <= 0 {
			continue
		}
		if s.Silent <= 0 {
			serves++
		}
		silent, unexcused = append(silent, s.Silent), append(unexcused, s.Silent-s.Excused)
	}
	if serves > c.Faults() {
		return Silence{}
	}
	if s := agreed(silent, unexcused, c.Witnesses(holder)); s.For > 0 {
		return s
	}
	s := agreed(silent, unexcused, c.Faults()+1)
	s.Unconfirmed = s.For > 0
	return s
}

// agreed is what so many members say at least.
func agreed(silent, unexcused []time.Duration, members int) Silence {
	if len(silent) < members {
		return Silence{}
	}
	at := func(all []time.Duration) time.Duration {
		slices.SortFunc(all, func(a, b time.Duration) int { return cmp.Compare(b, a) })
		return max(all[members-1], 0)
	}
	s := Silence{For: at(silent)}
	s.Excused = s.For - at(unexcused)
	return s
}

// stale is after how many times the time that makes a loss a member's word that a holder
// serves is worth nothing, if it has not asked since.
const stale = 2

// Sighting returns what r says of how a node serves, for a reader that takes a silence of
// that long for a loss; false if it says nothing. A member that does not audit now, because
// its clock is in doubt or it is cut off, does not know that a holder serves.
func (r AuditReport) Sighting(node ident.PublicKey, loss time.Duration) (Sighting, bool) {
	h, ok := r.Holder(node)
	if !ok {
		return Sighting{}, false
	}
	s := Sighting{Operator: r.Operator}
	down, excused := h.absence(r.Clock)
	if down+excused <= 0 || h.State == HolderOK || h.State == HolderDraining || h.State == HolderFailed {
		asked := time.Duration(min(max(r.Clock-h.Asked, h.Asked-r.Clock), longest)) * time.Millisecond
		return s, h.Asked == 0 || asked <= stale*loss
	}
	s.Excused = time.Duration(min(excused, longest)) * time.Millisecond
	s.Silent = s.Excused + time.Duration(min(down, longest))*time.Millisecond
	if h.State != HolderGone && h.Down+h.Excused == 0 {
		// Such a report says only since when: its member may have been off itself meanwhile.
		s.Silent = min(s.Silent, max(loss-1, 1))
		s.Excused = min(s.Excused, s.Silent)
	}
	return s, true
}

// longest is the longest absence that is told from others, in ms: 30 years.
const longest = 30 * 365 * 24 * 3600 * 1000

// absence is how long a report says that a holder has not served, in ms. A report
// without those counts says only since when it is as it is.
func (h HolderReport) absence(clock int64) (down, excused int64) {
	since := max(clock-h.Since, 1)
	switch {
	case h.Down > 0 || h.Excused > 0:
		return h.Down, h.Excused
	case h.State == HolderOK, h.State == HolderDraining, h.State == HolderFailed:
		return 0, 0
	case h.State == HolderAway:
		return 0, since
	}
	return since, 0 // a word that is not known is read as suspect
}
