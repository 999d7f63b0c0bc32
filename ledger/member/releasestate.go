package member

import (
	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the state machine of one release at one member. It reads no clock and no database: the
// other files find out what has happened, call an event, and store the result. None of them assigns to a field.
// The package's comment lists the main transitions.

// releaseState is how far a release has come at this member. The zero value is a release that it has not
// heard of. Times are in ms on this member's clock, or undated. The fields are stored: see releaseRecord.
type releaseState struct {
	Consented int64     `cbor:"consented,omitempty"` // the clock in this member's consent
	Seq       int64     `cbor:"seq,omitempty"`       // of a certified one: its place in the order
	Until     int64     `cbor:"until,omitempty"`     // when this member stops taking it back
	Closed    bool      `cbor:"closed,omitempty"`    // this member never takes it back
	Limit     int64     `cbor:"limit,omitempty"`     // of a newcomer, an earlier time than Until from which it signs no undo
	Undo      int64     `cbor:"undo,omitempty"`      // since when this member reports it as undone; the clock in its signature
	UndoUnder ident.CID `cbor:"undounder,omitzero"`  // the charter of that signature; unset if the release is only held back
	Undone    bool      `cbor:"undone,omitempty"`    // the undo certificate of a quorum is here
	Refuted   bool      `cbor:"refuted,omitempty"`   // a later charter's entry needs what it takes, or is a target
	Kept      bool      `cbor:"kept,omitempty"`      // a quorum reports it as undone, so holders keep its shards
	Late      bool      `cbor:"late,omitempty"`      // the trash time is over at an honest member that has had it for longer
}

// Events. Those that return a bool report whether they have applied; otherwise they change nothing.

// consent notes this member's consent, which judgeConsent must have allowed.
func (s *releaseState) consent(now int64) { s.Consented = now }

// certify starts the trash time when a certificate arrives, unless hasCertificate is true already. A member
// that cannot know how old the release is never takes it back. The caller files it afterwards.
//
// SPEC: A member signs undone only within the trash time since it first held the certificate
func (s *releaseState) certify(until int64, ageUnknown bool) {
	s.Until, s.Closed, s.Refuted, s.Kept = until, ageUnknown, false, false
}

// limitUndo follows certify with an unknown age. It lets this member sign an undo after all, before a time
// at which no member can have let holders erase.
func (s *releaseState) limitUndo(limit, now int64) {
	if now < limit {
		s.Closed, s.Limit = false, limit
	}
}

// fileAt gives a release its place in the order of certificates. It gets a new one when it is undone.
func (s *releaseState) fileAt(seq int64) { s.Seq = seq }

// rebuild follows certify after the database was lost: this member may have called the release permanent before.
func (s *releaseState) rebuild(doubt bool) {
	s.Closed = true
	if doubt {
		s.Until = undated
	}
}

// close makes a release permanent whose trash time is over, before this member signs what counts on that.
func (s *releaseState) close(now int64) bool {
	if !s.mayClose(now) {
		return false
	}
	s.Closed = true
	return true
}

// prolong adds the time of a freeze to a trash time that was running when the freeze began.
func (s *releaseState) prolong(since, now int64) bool {
	if s.Undone || s.Closed || s.Until <= since {
		return false
	}
	s.Until = min(s.Until+now-since, undated)
	return true
}

// hurry ends a running trash time, because the owner has ordered that. An undo that has begun goes on.
func (s *releaseState) hurry(now int64) bool {
	if !s.inTrash(now) {
		return false
	}
	s.Until, s.Closed = now, true
	return true
}

// date ends the trash time of a release that is waiting for a trusted clock: see isUndated.
func (s *releaseState) date(until int64) { s.Until = until }

// undo signs under a charter that the release is taken back, if judgeUndo allows it. In doubt of the clock the
// release is only held back: others can cause that doubt, and end it when the trash time is over. The same goes for
// incomplete snapshots: a thief can add one to a request, and holders would erase all the others.
//
// SPEC: In doubt it keeps an undo of a release that it has not recorded as permanent, reports state 3, and signs later.
//
// SPEC: It still keeps an undo that came in time, and reports state 3.
func (s *releaseState) undo(charter ident.CID, now int64, doubt, incomplete bool) {
	switch {
	case s.judgeUndo(charter, now, doubt) != permitted:
	case doubt || incomplete:
		s.Undo, s.UndoUnder = undated, ident.CID{}
	default:
		s.Undo, s.UndoUnder = now, charter
	}
}

// holdBack makes this member report a release as undone, unless heldBack is true already, because another one
// of its request is undone. The member signs only after it has judged an undo, and never for a closed release.
func (s *releaseState) holdBack(now int64) { s.Undo = now }

// holdBackInTime is holdBack for a release that came before the undo certificate of the other. One whose trash
// time is over stays: this member may have told holders so. If now is undated, only a closed one stays.
func (s *releaseState) holdBackInTime(now int64) bool {
	inTime := now < s.Until || now == undated && !s.Closed
	if s.Undo != 0 || s.Refuted || !inTime {
		return false
	}
	s.holdBack(now)
	return true
}

// noteLate notes that an honest member's trash time is over, although this member's still runs.
func (s *releaseState) noteLate() bool {
	isNews := !s.Late
	s.Late = true
	return isNews
}

// resumeCustody notes that a quorum reports a release as undone which this member holds back.
func (s *releaseState) resumeCustody() bool {
	if s.Undo == 0 || s.Kept {
		return false
	}
	s.Kept = true
	return true
}

// abandonUndo makes a release permanent whose undo can no longer get a quorum.
func (s *releaseState) abandonUndo() bool {
	if s.Undo == 0 || s.Undone {
		return false
	}
	s.Undo, s.UndoUnder, s.Closed, s.Kept = 0, ident.CID{}, true, false
	return true
}

// certifyUndo notes the undo certificate of a certified release. No event reverses it.
func (s *releaseState) certifyUndo() { s.Undone = true }

// refuteByNeed notes that an entry of a later charter needs what a certified release takes.
func (s *releaseState) refuteByNeed() bool {
	if !s.certified() || s.Undone {
		return false
	}
	s.Refuted = true
	return true
}

// refuteByTarget notes that a target of a standing release, or a hold on one, has come under a later charter.
// A closed release stands, since its shards may be erased.
func (s *releaseState) refuteByTarget() bool {
	if s.Closed {
		return false
	}
	s.Refuted = true
	return true
}

// Judgements of what a peer asks for.

// verdict is the answer of a release's state to a request for a change.
type verdict int

const (
	permitted     verdict = iota + 1
	alreadySigned         // the same signature is given again
	alreadyUndone
	notCertified
	clockInDoubt
	tooLate
)

// judgeConsent decides whether this member may consent, if the request has passed and the segments are free.
func (s releaseState) judgeConsent() verdict {
	switch {
	case s.undoBegun():
		return alreadyUndone
	case s.Consented > 0:
		return alreadySigned
	}
	return permitted
}

// judgeUndo decides whether this member may take the release back under the charter in force.
func (s releaseState) judgeUndo(charter ident.CID, now int64, doubt bool) verdict {
	needsClock := s.Closed || s.undoBegun() || s.isLimited()
	switch {
	case !s.certified():
		return notCertified
	case s.heldBack() && s.UndoUnder == charter:
		return alreadySigned
	case doubt && needsClock:
		return clockInDoubt
	case s.isLimited() && now >= s.Limit:
		return tooLate
	case s.Closed || !doubt && s.Undo == 0 && now >= s.Until:
		return tooLate
	}
	return permitted
}

// judgePastUndo decides whether an undo certificate of an earlier charter counts. Holders may have erased the
// shards of a closed release, because this member has told them so.
func (s releaseState) judgePastUndo(now int64, doubt bool) verdict {
	switch {
	case s.Closed && doubt:
		return clockInDoubt
	case s.Closed && now >= s.Until:
		return tooLate
	}
	return permitted
}

// Questions.

func (s releaseState) certified() bool { return s.Seq > 0 }

// hasCertificate reports whether the release's certificate would tell this member nothing new.
func (s releaseState) hasCertificate() bool { return s.Undone || s.certified() && !s.Refuted }

// heldBack reports whether this member has signed an undo, or acts as if it had.
func (s releaseState) heldBack() bool { return s.Undo > 0 }

// undoBegun reports whether this member or a quorum has taken the release back.
func (s releaseState) undoBegun() bool { return s.heldBack() || s.Undone }

// undoOpen reports whether this member holds the release back and has no undo certificate.
func (s releaseState) undoOpen() bool { return s.heldBack() && !s.Undone }

// void reports whether a release takes nothing: it was taken back, or a later entry proves it wrong.
func (s releaseState) void() bool { return s.Undone || s.Refuted }

// takes reports whether a release's segments are gone, or go: they are not audited or repaired.
func (s releaseState) takes() bool { return s.certified() && !s.void() && !s.Kept }

// permanent reports whether a release takes its segments and this member has recorded that as final.
func (s releaseState) permanent() bool { return s.Closed && s.takes() && !s.heldBack() }

// awaitsClosing reports whether close can still apply to a certified release.
func (s releaseState) awaitsClosing() bool { return !s.Closed && !s.Undone && s.Undo == 0 }

// mayClose reports whether a release is late and not closed yet.
func (s releaseState) mayClose(now int64) bool {
	return s.certified() && s.awaitsClosing() && now >= s.Until
}

// inTrash reports whether only its trash time keeps a release's shards.
func (s releaseState) inTrash(now int64) bool { return s.takes() && !s.heldBack() && now < s.Until }

// isLimited reports whether this member came after the release, and has not signed its undo in time.
func (s releaseState) isLimited() bool { return s.Limit > 0 && s.UndoUnder.IsZero() }

// mayBeUndone reports whether a release is in the trash, or its undo has begun and its trash time still runs.
func (s releaseState) mayBeUndone(now int64) bool {
	isInForce := s.certified() && !s.void()
	return isInForce && !s.Closed && now < s.Until
}

// isUndated reports whether the trash time starts only once the clock is trusted.
func (s releaseState) isUndated() bool { return s.Until == undated }

// undecided is the time from which a release is for good that may still be taken back
// by words which this member has given: later than any time.
const undecided = ledger.Never + 1

// goodFrom returns the time from which a certified release stays.
func (s releaseState) goodFrom() int64 {
	if s.heldBack() {
		return undecided
	}
	return s.Until
}

// standing returns what holders are told, and of a certified release the time from which they may erase its
// shards. Unless the clock is in doubt, the caller applies close first.
func (s releaseState) standing(doubt bool) (state ledger.ReleaseState, until int64) {
	switch {
	case s.undoBegun():
		return ledger.ReleaseUndone, 0
	case s.Refuted:
		return ledger.ReleaseUnknown, 0
	case s.certified() && doubt:
		return ledger.ReleaseCertified, ledger.Never
	case s.certified():
		return ledger.ReleaseCertified, s.Until
	case s.Consented > 0:
		return ledger.ReleaseConsented, 0
	}
	return ledger.ReleaseUnknown, 0
}
