package member

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// judge says how far a request has come, by this member's own clock and first sight.
func (v *vault) judge(x index, c ledger.Case, now time.Time) (ledger.CaseState, string, error) {
	known := &view{index: x, charter: v.inForce()}
	r := c.Asked()
	rec, err := x.caseOf(r.CID())
	if err != nil {
		return "", "", err
	}
	f := ledger.Facts{Charter: v.inForce(), Revoked: rec.Lapsed || ledger.CheckAsker(known, r, now) != nil}
	var failed error
	f.Terms, failed = v.terms(x, r)
	f.Ordered = v.isOrdered(f.Charter, r.CID())
	if v.skipsRetention(f.Charter, r) {
		f.Terms.Retention = 0
	}
	f.Targets = func() []ledger.Target {
		targets, err := v.targets(x, r, f.Terms)
		failed = errors.Join(failed, err)
		return targets
	}
	if r.Kind == ledger.RequestCharter && r.Charter == f.Charter.CID() {
		next, err := ledger.VerifyNextCharter(c.Successor, f.Charter)
		failed = errors.Join(failed, err)
		f.Next = next
	}
	c.Approved = orNow(c.Approved, now)
	state, why := v.chain().Needs(f.Next, now).Judge(c, f, now)
	for _, by := range rec.Unkept {
		if state.Open() && !slices.Contains(c.Vetoers(), by) && r.CheckVetoer(f.Charter, f.Next, by) == nil {
			state, why = ledger.StateVetoed, fmt.Sprintf("vetoed by %s; this member could not store the veto", by.Short())
		}
	}
	return state, why, errors.Join(failed, known.err)
}

// passed returns nil if a request has passed here, or the refusal that says why not.
func (v *vault) passed(x index, c ledger.Case, now time.Time) error {
	state, why, err := v.judge(x, c, now)
	if err != nil {
		return err
	}
	switch state {
	case ledger.StatePassed:
		return nil
	case ledger.StateRetained:
		return fmt.Errorf("%w: %s", ledger.ErrRetention, why)
	case ledger.StateVetoed:
		return fmt.Errorf("%w: %s", ledger.ErrVetoed, why)
	case ledger.StateExpired, ledger.StateVoid, ledger.StateUndone:
		return fmt.Errorf("%w: %s: %s", ledger.ErrSettled, state, why)
	}
	return fmt.Errorf("%w: %s: %s", ledger.ErrNotPassed, state, why)
}

// terms returns the strictest terms since the first of a request's targets.
func (v *vault) terms(x index, r ledger.Request) (ledger.Terms, error) {
	first := v.inForce()
	for _, target := range r.Targets {
		if first.Number == v.chain().First().Number { // no target is older
			break
		}
		rec, ok, err := x.certified(target)
		if err != nil {
			return ledger.Terms{}, err
		}
		if !ok {
			continue
		}
		e, err := rec.parsed()
		if err != nil {
			continue
		}
		under, known := v.chain().At(e.Charter)
		if !known {
			under = v.chain().First()
		}
		if under.Number < first.Number {
			first = under
		}
	}
	return ledger.Strictest(v.chartersSince(first.CID())...), nil
}

// parsed returns the entry of a record. It was verified when it came.
func (r record) parsed() (ledger.Entry, error) {
	l, err := r.link()
	if err != nil {
		return ledger.Entry{}, err
	}
	return ledger.ReadEntry(l.Entry)
}

// mayBeReplaced reports whether a certified entry is the head of its lane, and this member has
// promised more since than to acknowledge it: a later attempt may bring another one. Where a quorum
// has not, none can.
func (v *vault) mayBeReplaced(x index, rec record) (bool, error) {
	if !rec.Unsure {
		return false, nil
	}
	height, _, err := x.head(rec.Lane)
	if err != nil || rec.Height != height {
		return false, err
	}
	s, err := v.laneState(x, v.inForce().CID(), rec.Lane)
	return !s.Decided() && s.Attempt < s.Floors[0], err
}

// complete returns the source of a complete snapshot.
func (r record) complete() (source [16]byte, ok bool) {
	if len(r.Source) != len(source) {
		return source, false
	}
	return [16]byte(r.Source), true
}

// atHeight returns the certified entry of a lane at a height.
func (x index) atHeight(lane ident.PublicKey, height int64) (ident.CID, record, error) {
	p := x.get(chainBucket, chainKey(lane, height))
	if p == nil {
		return ident.CID{}, record{}, fmt.Errorf("lane %s height %d: %w", lane, height, ErrCorrupt)
	}
	id, err := ident.CIDFromBytes(p)
	if err != nil {
		return id, record{}, err
	}
	rec, err := x.chained(p)
	return id, rec, err
}
