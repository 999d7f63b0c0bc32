package member

import (
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rules of when a change of the charter waits, so that it costs no undo and no request.

// CheckPostponed returns ledger.ErrPostponed if a step has to wait for the trash, or for an open request.
func (s *Store) CheckPostponed(vault ident.CID, step ledger.Step, w Wish) error {
	v, err := s.vault(vault)
	if err != nil || step.Kind == ledger.StepRenew {
		return err
	}
	return v.checkPostponed(step, w)
}

func (v *vault) checkPostponed(step ledger.Step, w Wish) error {
	next, err := v.chain().After(step)
	if err != nil {
		return err
	}
	leaves, err := v.leaves()
	if err != nil {
		return err
	}
	// SPEC: A step that takes the vote of a member who leaves falls due no earlier than the first sight of its request.
	if l, asked := leaves[step.Out]; asked && w.Due.Before(ledger.Time(l.Seen)) {
		w.Due = ledger.Time(l.Seen)
	}
	return v.read(func(x index) error {
		if err := v.checkTrash(x, next, func(ident.CID) bool { return true }); err != nil {
			return err
		}
		return v.checkOpenRequests(x, w)
	})
}

// checkOwnersTrash is checkTrash for an owner's successor that has not waited. The owner's allowance leaves a
// quorum that can undo, but not on top of the members' steps.
//
// SPEC: That also holds for an owner's successor that has not waited, if the members have made a charter since the release.
func (v *vault) checkOwnersTrash(x index, next ledger.Charter) error {
	chain := v.chain()
	stepped := func(since ident.CID) bool { return hasStepAfter(chain, since) }
	if next.ByMembers() || !stepped(chain.ID()) {
		return nil
	}
	if w := chain.Waiting(next, v.store.cfg.Now()); w.Waited || w.Passed {
		return nil
	}
	return v.checkTrash(x, next, stepped)
}

// hasStepAfter reports whether the members have made any of the charters after one.
func hasStepAfter(chain ledger.Chain, charter ident.CID) bool {
	since := chain.Since(charter)
	return len(since) > 0 && slices.ContainsFunc(since[1:], ledger.Charter.ByMembers)
}

// checkTrash refuses other members than those in force, if too few of them could undo a release of a charter that counts.
//
// SPEC: for each release in the trash, a quorum of the successor has had its votes ever since the release's charter
func (v *vault) checkTrash(x index, next ledger.Charter, counts func(charter ident.CID) bool) error {
	chain := v.chain()
	same := func(a, b ledger.Member) bool { return a.Server().Same(b.Server()) }
	if slices.EqualFunc(chain.Current().Members, next.Members, same) {
		return nil
	}
	ends, err := v.trashEnds(x)
	if err != nil {
		return err
	}
	var last int64
	for charter, end := range ends {
		if counts(charter) && !chain.KeepsUndo(charter, next) {
			last = max(last, end)
		}
	}
	switch last {
	case 0:
		return nil
	case undated:
		return fmt.Errorf("%w: the new members could not undo a deletion that is in the trash", ledger.ErrPostponed)
	}
	return fmt.Errorf("%w until %s: the new members could not undo a deletion that is in the trash", ledger.ErrPostponed, formatTime(ledger.Time(last)))
}

// trashEnds returns for each charter when the last of its releases leaves the trash. No trash time runs
// during a freeze: see prolong.
func (v *vault) trashEnds(x index) (map[ident.CID]int64, error) {
	now := ledger.Millis(v.store.cfg.Now())
	if x.frozen(v.inForce().CID()) {
		now = min(now, x.number(aboutFrozenAt))
	}
	ends := map[ident.CID]int64{}
	err := x.eachRelease(func(_ ident.CID, r releaseRecord) error {
		if r.mayBeUndone(now) {
			ends[r.Charter] = max(ends[r.Charter], r.Until)
		}
		return nil
	})
	return ends, err
}

// checkOpenRequests keeps a step from voiding what people are waiting for. Later requests do not count, or a
// thief with the owner's key could hold every step back. Devices ask for automatic expiry again by themselves.
//
// SPEC: A step waits for the requests that were open when it fell due, at most for the cooling-off and 14 days
func (v *vault) checkOpenRequests(x index, w Wish) error {
	ch, now := v.inForce(), v.store.cfg.Now()
	due := w.Due
	if due.IsZero() {
		due = now
	}
	until := due.Add(ch.Terms().Cooling + min(ledger.LeastAbsence, ch.AbsentAfter()))
	if w.Urgent || !now.Before(until) {
		return nil
	}
	ids, err := x.pending()
	if err != nil {
		return err
	}
	for _, id := range ids {
		c, err := x.gather(id)
		if err != nil {
			return err
		}
		if c.Asked().Kind == ledger.RequestExpiry || c.First > ledger.Millis(due) {
			continue
		}
		state, _, err := v.judge(x, c, now)
		if err != nil {
			return err
		}
		if state.Open() {
			return fmt.Errorf("%w until request %.8s has ended, or %s at the latest", ledger.ErrPostponed, id.Hex(), formatTime(until))
		}
	}
	return nil
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
