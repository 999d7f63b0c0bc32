package poll

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/p2p/ledgerrpc"
)

// RefusedError is what is left of an entry that found no quorum.
type RefusedError struct {
	error
	firmly    int   // members that will never vote for it, and have not
	limited   int   // members that have no room for it
	away      int   // members that do not answer, or give another reason that may pass
	Bound     int   // members that are bound to another entry at this attempt, or to a later attempt
	Undecided int   // members that do not know whether the entry below is decided
	Early     int   // members whose clock has not opened the attempt
	Floor     int64 // lowest attempt at which enough of them would sign, as they say

	Floors map[ident.PublicKey]int64 // by operator, of those that name one
}

func (r RefusedError) Unwrap() error { return r.error }

// AnyFirm reports whether a member has refused for good.
func (r RefusedError) AnyFirm() bool { return r.firmly > 0 }

// TooFew says why too few members agreed: with the reason that most of them gave,
// if they gave one, else that they are out of reach.
func TooFew[T any](answers []Answer[T], have, need int) error {
	var said error
	for _, a := range answers {
		if a.Err != nil {
			said = errors.Join(said, denial.Of(a.Member.Name, a.Err))
		}
	}
	r := RefusedError{error: denial.Wrap(ErrNoQuorum, fmt.Errorf("%d of the %d needed agreed: %w", have, need, said)), firmly: firmRefusals(answers)}
	var floors []int64
	r.Floors = map[ident.PublicKey]int64{}
	for _, a := range answers {
		if floor := floorOf(a.Err); floor > 0 {
			r.Floors[a.Member.Operator] = floor
		}
		if a.Err == nil || IsBound(a.Err) {
			floors = append(floors, floorOf(a.Err))
		}
		switch {
		case IsBound(a.Err):
			r.Bound++
		case errors.Is(a.Err, ledger.ErrEarly):
			r.Early++
		case errors.Is(a.Err, ledger.ErrUndecided):
			r.Undecided++
		case errors.Is(a.Err, ledgerrpc.ErrFull), errors.Is(a.Err, ledger.ErrTooLarge):
			r.limited++
		case a.Err != nil && !firm(a.Err) && !errors.Is(a.Err, context.Canceled):
			r.away++
		}
	}
	// The members that lie are at the end, if they exaggerate.
	if slices.Sort(floors); len(floors) > 0 {
		r.Floor = floors[min(need, len(floors))-1]
	}
	return r
}

// IsBound reports whether a member refuses because of what it has promised before.
func IsBound(err error) bool {
	return errors.Is(err, ledgerrpc.ErrLocked) || errors.Is(err, ledger.ErrAttempt)
}

func firmRefusals[T any](answers []Answer[T]) int {
	n := 0
	for _, a := range answers {
		if a.Err != nil && firm(a.Err) {
			n++
		}
	}
	return n
}

// blocking is how many members keep an entry from ever being certified, if they refuse
// it for good. One of them at least is honest.
func blocking(members int) int { return members - ledger.Quorum(members) + 1 }

// MayBeHopeless reports whether those members who have not answered yet decide
// whether an entry that finds no quorum is hopeless.
func MayBeHopeless[T any](answers []Answer[T], members int) bool {
	firmly, left := firmRefusals(answers), members-len(answers)
	return firmly > 0 && firmly < blocking(members) && firmly+left >= blocking(members)
}

// firm reports whether a member's refusal of an entry is final. That it is away, or
// busy, or behind, or bound to another entry passes, or says nothing about this one.
func firm(err error) bool {
	for _, e := range []error{
		ledger.ErrCharter, ledger.ErrForbidden, ledger.ErrKind, ledger.ErrStale, ledger.ErrFork, ledger.ErrBody, ledger.ErrRevoked,
		ledger.ErrHolder, ledger.ErrPlacement, ledger.ErrReceipt, ledger.ErrMargin, ledger.ErrIntroduced, ledger.ErrRefs,
		ledger.ErrExpired, ledger.ErrTooLarge, ledger.ErrMismatch, ledger.ErrInvalid, ledger.ErrVersion, ledger.ErrClosing,
		ledger.ErrReleasing, ledger.ErrSetting,
	} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// Hopeless reports whether an entry that found no quorum can find none any more: too
// many members refuse it for good. Whoever did not answer may have voted for it, so
// that another one takes its place only at a later attempt.
func Hopeless(err error, charter ledger.Charter) bool {
	var r RefusedError
	return errors.As(err, &r) && r.firmly >= blocking(len(charter.Members))
}

// Limited reports whether an entry found no quorum, and more members than may lie had no room for it. Fewer
// count if they block it together with those that are away: true or not, their refusal then stops backups.
func Limited(err error, charter ledger.Charter) bool {
	var r RefusedError
	return errors.As(err, &r) && (r.limited > charter.Faults() || r.limited > 0 && r.limited+r.away >= blocking(len(charter.Members)))
}

// TurnedDown reports whether a member has refused an entry for good, so that there is no
// sense in waiting. ErrStale does not say so: a member that has got the certificate
// already may say it. One that is bound to another entry is not bound at a later attempt.
func TurnedDown(err error) bool {
	if errors.Is(err, ErrFork) || errors.Is(err, ledgerrpc.ErrForgotten) {
		return true
	}
	return firm(err) && !errors.Is(err, ledger.ErrStale)
}

// floorOf returns the floor that a member's refusal names, 0 for none.
func floorOf(err error) int64 {
	var at *ledgerrpc.HeadError
	if !errors.Is(err, ledger.ErrAttempt) || !errors.As(err, &at) {
		return 0
	}
	return at.Floor
}

// NamedBy returns the segments that refusals of one kind name.
func NamedBy(err, kind error) (named []ident.CID) {
	eachError(err, func(e error) {
		if s, ok := e.(*ledger.SegmentsError); ok && errors.Is(s.Err, kind) {
			named = append(named, s.Segments...)
		}
	})
	return named
}

// eachError calls f with every error that err is made of.
func eachError(err error, f func(error)) {
	if err == nil {
		return
	}
	f(err)
	switch e := err.(type) {
	case interface{ Unwrap() error }:
		eachError(e.Unwrap(), f)
	case interface{ Unwrap() []error }:
		for _, one := range e.Unwrap() {
			eachError(one, f)
		}
	}
}

// HeadOf returns the height at which a member that is behind says that its lane ends.
func HeadOf(err error) int64 {
	var at *ledgerrpc.HeadError
	if errors.As(err, &at) {
		return at.Height
	}
	return 0
}
