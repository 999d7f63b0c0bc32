package ledger

import (
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// SuccessionView is a View that knows the vault's chain of charters. What is no
// SuccessionView votes for no charter.
type SuccessionView interface {
	// Chain returns the charters up to the one in force.
	Chain() Chain
	// Frozen reports whether the charter in force is frozen for a successor.
	Frozen() bool
	// Succeeds reports whether a certified entry brings a successor of the charter in
	// force.
	Succeeds(entry ident.CID) bool
	// Holds reports whether an entry is certified here at its height.
	Holds(LaneStart) bool
	// Keeps reports whether an entry is here as a rival of its lane's head, with a certificate of
	// at least the start's attempt.
	Keeps(LaneStart) bool
	// Passed returns nil if a successor that has to wait may be voted for: a request
	// for it has passed here, with approvals and cooling-off. Otherwise it says why not.
	// One for a rescue counts only with orRescue.
	Passed(successor Charter, orRescue bool) error
}

// checkFrost holds that a frozen charter makes room for its successor and for nothing
// else.
//
// SPEC: Nothing follows an entry of kind charter under the same charter. ... A frozen member
// signs no vote ... except votes for entries of kind charter and, in the owner's lane, acks
// and votes for bound entries.
func checkFrost(v View, p Proposal, e Entry) error {
	s, ok := v.(SuccessionView)
	switch {
	case !ok:
		return nil
	case s.Succeeds(e.Prev):
		return fmt.Errorf("entry %s: %w: %s brings the next rule set", e.CID(), ErrFrozen, e.Prev)
	case !s.Frozen() || e.Kind.Succeeds() || e.Lane == v.Charter().Owner && p.Bound() == e.CID():
		return nil
	}
	return fmt.Errorf("entry %s: %w", e.CID(), ErrFrozen)
}

// CheckFrozenAck decides whether a member acknowledges an entry under a frozen charter:
// of the owner's lane alone, whose next entry brings the successor.
func CheckFrozenAck(ch Charter, lane ident.PublicKey) error {
	if lane != ch.Owner {
		return fmt.Errorf("entry of lane %s: %w", lane, ErrFrozen)
	}
	return nil
}

// checkSuccession holds the rules of a charter: who signs for it can prove where it
// starts, and what lowers protection has waited.
func checkSuccession(v View, p Proposal, succession Succession, now time.Time) error {
	s, ok := v.(SuccessionView)
	if !ok {
		return fmt.Errorf("%w: no rule sets are known", ErrKind)
	}
	if err := s.Chain().CheckSuccession(succession); err != nil {
		return err
	}
	// A quorum has judged an entry to which the reports bind the lane. To judge it again
	// would let a request that has expired since lock the owner's lane for ever.
	if !p.Bound().Defined() {
		if err := checkWaiting(s, succession, now); err != nil {
			return err
		}
	}
	// One of a quorum's freezes names each final entry or a later one, and whatever is certified at that
	// attempt or above is the same entry. So a kept start omits none. A rescue has too few freezes for that.
	return checkStarts(func(l LaneStart) bool { return s.Holds(l) || s.Keeps(l) }, p, succession)
}

// checkStarts holds that a successor starts after entries that its voters have. Those of a bound
// entry had them, and keep them. This member may have one replaced by now, and could never vote.
//
// SPEC: A member votes only if it holds every start certified
func checkStarts(has func(LaneStart) bool, p Proposal, succession Succession) error {
	if p.Bound().Defined() {
		return nil
	}
	for _, l := range succession.Frozen {
		if !has(l) {
			return fmt.Errorf("%w: lane %s is frozen at height %d", ErrBehind, l.Lane, l.Height)
		}
	}
	return nil
}

// checkPadding refuses a successor's body with large unknown keys. Readers must fetch it whole before
// they can go on, and wait only seconds for that: on most lines they would never learn of the charter.
//
// SPEC: Members vote for no unbound entry of kind charter or rescue whose body has over 4 KiB of unknown keys.
func checkPadding(kind Kind, body []byte) error {
	if !kind.Succeeds() {
		return nil
	}
	var known any = &CharterBody{}
	if kind == KindRescue {
		known = &RescueBody{}
	}
	if err := parse(labelBody, body, MaxBody, known); err != nil {
		return err
	}
	plain, err := wire.Encode(known)
	if err == nil && len(body)-len(plain) > MaxSmall {
		err = fmt.Errorf("%w: %d bytes of unknown keys", ErrTooLarge, len(body)-len(plain))
	}
	return err
}

// checkWaiting holds that what has to wait says so, and that what says so has waited.
func checkWaiting(s SuccessionView, succession Succession, now time.Time) error {
	if succession.Charter.ByMembers() {
		return checkFresh(s, succession.Charter, now)
	}
	said := succession.Waited || succession.Passed
	chain := s.Chain()
	w := chain.Waiting(succession.Charter, now)
	if err := errors.Join(w.Check(), checkOwners(s, succession.Charter, now)); err != nil {
		return err
	}
	// SPEC: passed is true if it waits only under Further waiting.
	if w.waitsForBoth() && !said {
		return fmt.Errorf("%w: %s", ErrLowers, w.Why()[0])
	}
	if w.Waits() && !said {
		return w.checkMet(s, succession.Charter, false)
	}
	if !said {
		return nil
	}
	// Guardians who approve it are not told that they accept earlier changes too.
	//
	// SPEC: A successor that waits only for guarded membership or as an upgrade has neither waited nor passed
	if w.Needs() != NeedsBoth {
		return fmt.Errorf("%w: this successor cannot move the base", ErrLowers)
	}
	// It would move the base, which guardians who approve a rescue do not agree to.
	//
	// SPEC: A request for a rescue lets no entry of kind charter pass.
	return s.Passed(succession.Charter, false)
}

// checkOwners holds the rules for an owner's successor that no waiting lifts.
func checkOwners(s SuccessionView, next Charter, now time.Time) error {
	prev := s.Chain().Current()
	return errors.Join(CheckSettings(prev, next), CheckVoteKeys(prev, next, now), CheckGuardiansRead(prev, next, confirmedIn(s)))
}

// CheckFreeze decides whether a member freezes the charter in force for a successor: it
// follows that charter, and has a mandate, or what has to wait has passed here.
func CheckFreeze(s SuccessionView, next Charter, now time.Time) error {
	chain := s.Chain()
	if next.Prev != chain.Current().CID() {
		return fmt.Errorf("%w: %s", ErrCharter, next.Prev)
	}
	if next.ByMembers() {
		return errors.Join(chain.checkRoom(), chain.checkMandate(next), checkFresh(s, next, now))
	}
	w := chain.Waiting(next, now)
	err := errors.Join(chain.checkRoom(), w.Check(), checkOwners(s, next, now))
	if err == nil && w.Waits() {
		err = w.checkMet(s, next, true)
	}
	return err
}
