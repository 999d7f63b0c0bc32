package replica

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"holdfast/internal/errkind"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

// takeEnrolment brings this machine's profile up to what the owner's lane says of it:
// a newer grant, and the keys that are sealed to it. So a reader gets the vault's next
// identity when the owner has changed it, without a word being typed.
func (rep *Replica) takeEnrolment(ctx context.Context, st poll.Standing) error {
	signed, enrolled := rep.History.SignedGrants[rep.Device()]
	if !enrolled {
		return nil
	}
	if rep.History.Sealed == nil && rep.lacksKeys() {
		rep.findSealed(ctx)
	}
	p, changed := rep.Profile, false
	own, err := ledger.VerifyGrant(p.Grant, rep.charter.Owner, rep.vault)
	if signed.CID() != p.Grant.CID() && (err != nil || own.Issued <= rep.History.Grants[rep.Device()].Issued) {
		p.Grant, changed = signed, true
	}
	if sealed := rep.History.Sealed; sealed != nil {
		keys, ids, err := local.OpenKeys(sealed, p.Index)
		if err == nil && p.Keys == (seal.Keys{}) {
			if err := rep.checkFirstKeys(ctx, st, keys); err != nil {
				return err
			}
		}
		switch {
		case err != nil:
			rep.Warn("the keys that the owner has sealed for this machine cannot be opened: %v", err)
		case p.Keys != (seal.Keys{}) && keys != p.Keys:
			// The words give a vault one set of keys, for ever. What is stored with another
			// set nobody reads who has only the words.
			rep.Warn("the keys sent to this machine are not the vault's keys: someone else has your recovery kit. The keys are not used; move to a new vault: %v",
				remedy.Command{"vault", "move"})
		case keys != p.Keys || !covers(p.Identities, ids, rep.History.Grants[rep.Device()].Rights):
			p.Keys, p.Identities, changed = keys, ids, true
		}
	}
	if changed {
		rep.Profile = p
		if err := rep.Home.Save(p); err != nil {
			return err
		}
	}
	rep.History.Sealed = nil
	return nil
}

// lacksKeys reports whether the profile is without keys that the device should have. The
// cache may know its enrolment and the profile not: a run can end between the two, and a
// profile can come back from an old disk.
func (rep *Replica) lacksKeys() bool {
	if rep.Profile.Keys == (seal.Keys{}) {
		return true
	}
	inForce := func(id seal.Identity) bool { return id.Recipient().String() == rep.charter.Recipient }
	return rep.History.Grants[rep.Device()].Rights.CanRead() && !slices.ContainsFunc(rep.Profile.Identities, inForce)
}

// findSealed reads again what the owner has sealed for this device last, if that is within
// reach.
func (rep *Replica) findSealed(ctx context.Context) {
	for b, err := range rep.sealedEnrolments(ctx) {
		if err == nil {
			rep.History.Sealed = b.Sealed
		}
		return
	}
}

// sealedEnrolments yields this device's enrolments that carry keys, the newest first. It ends after
// an error.
func (rep *Replica) sealedEnrolments(ctx context.Context) iter.Seq2[ledger.EnrolBody, error] {
	return func(yield func(ledger.EnrolBody, error) bool) {
		for _, l := range slices.Backward(rep.History.Lanes[rep.charter.Owner]) {
			if l.Entry.Kind != ledger.KindEnrol {
				continue
			}
			var b ledger.EnrolBody
			p, err := rep.Body(ctx, l)
			if err == nil {
				b, err = ledger.ParseEnrolBody(p)
			}
			if err != nil {
				yield(b, err)
				return
			}
			g, err := ledger.VerifyGrant(b.Grant, rep.charter.Owner, rep.vault)
			if err == nil && g.Device == rep.Device() && len(b.Sealed) > 0 && !yield(b, nil) {
				return
			}
		}
	}
}

// checkFirstKeys decides whether a device that has no keys yet may take these. A thief of the words
// can enrol it too, with keys that the words do not give. The owner's enrolment is final before there
// is an invitation, so only a view that is not proven can lack it.
//
// SPEC: takes the first ones only if the members' heads prove its view the newest, all its enrolments agree on
// them, and one has the grant of its invitation.
func (rep *Replica) checkFirstKeys(ctx context.Context, st poll.Standing, keys seal.Keys) error {
	if err := rep.CheckProven(st); err != nil {
		return err
	}
	invited := false
	for b, err := range rep.sealedEnrolments(ctx) {
		if err != nil {
			return err
		}
		other, _, err := local.OpenKeys(b.Sealed, rep.Profile.Index)
		if err != nil {
			continue
		}
		if other != keys {
			return errors.New("this machine was sent two different sets of keys: someone else has the recovery kit; move to a new vault: holdfast vault move")
		}
		invited = invited || b.Grant.CID() == rep.Profile.Grant.CID()
	}
	if !invited {
		return errors.New("the operators that answer do not show the enrolment that the invitation is for")
	}
	return nil
}

// CheckProven fails if so few members answered that a final entry may be hidden, or if a newer charter is missing.
func (rep *Replica) CheckProven(st poll.Standing) error {
	if st.Freshness != ledger.FreshProven {
		if refused := st.Refusals(); refused != "" {
			return &denial.Error{Text: "newer changes cannot be ruled out: " + refused, Err: poll.ErrNoQuorum}
		}
		return fmt.Errorf("%w: %d of %d cannot rule out newer changes", poll.ErrNoQuorum, st.Answers, st.Members)
	}
	return rep.CheckCharter()
}

// covers reports whether a device has what was sealed to it. A reader that has more has
// it from the words, and keeps it; who may not read any more keeps nothing.
func covers(have, sealed []seal.Identity, r ledger.Rights) bool {
	if !r.CanRead() {
		return len(have) == len(sealed)
	}
	for _, id := range sealed {
		if !slices.ContainsFunc(have, func(h seal.Identity) bool { return sameIdentity(h, id) }) {
			return false
		}
	}
	return true
}

func sameIdentity(a, b seal.Identity) bool { return a.Seed() == b.Seed() }

// CheckGrant judges this device's own grant, so that a person is told the reason before
// anything is tried: it was revoked, or has ended.
func (rep *Replica) CheckGrant() error {
	g, err := ledger.VerifyGrant(rep.Profile.Grant, rep.charter.Owner, rep.vault)
	switch {
	case err != nil:
		return fmt.Errorf("%w: its grant does not verify", ErrNoRight)
	case rep.History.Revoked[rep.Device()]:
		return fmt.Errorf("%w: %w", ErrNoRight, ledger.ErrRevoked)
	case g.ValidAt(rep.Options.Now()) != nil:
		return fmt.Errorf("%w: its grant ended on %s", ErrNoRight, ledger.Time(g.Expires).UTC().Format("2006-01-02 15:04 MST"))
	case rep.forbidding >= rep.charter.Quorum(): // fewer could be liars, and one that has missed a renewal
		return fmt.Errorf("%w: the operators refuse its grant; the owner may have shortened it", ErrNoRight)
	}
	return nil
}

// revokedBy believes members who say that this device was revoked, if one of so many
// cannot lie. A revoked device is not given the entry that says so.
func (rep *Replica) revokedBy(members int) error {
	if members <= rep.charter.Faults() {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrNoRight, ledger.ErrRevoked)
}

// ErrNoRight says that the device's grant does not cover what was asked.
var ErrNoRight = errkind.New(errkind.NoRight, "this device does not have permission to do that")

// CheckRead fails on a device that may only add.
func (rep *Replica) CheckRead() error {
	if len(rep.Profile.Identities) == 0 {
		return fmt.Errorf("%w: it may add backups but not read them", ErrNoRight)
	}
	return rep.CheckGrant()
}

// CheckWords returns lookup.ErrWrongWords unless the words derive the vault's owner key.
func (rep *Replica) CheckWords(e seal.Entropy) error {
	if e.OwnerKey().Public() != rep.charter.Owner {
		return fmt.Errorf("%w: they are not those of this vault", lookup.ErrWrongWords)
	}
	return nil
}
