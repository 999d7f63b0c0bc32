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
	if w.Due.IsZero() {
		w.Due = v.store.cfg.Now()
	}
	return v.read(func(x index) error {
		if err := v.checkStepsTrash(x, next, w); err != nil {
			return err
		}
		return v.checkOpenRequests(x, w)
	})
}

// checkStepsTrash keeps a step from costing an undo. Only releases of earlier charters hold a step back, and those
// were all certified before the members last changed. So the limit cuts only the trash time of a withheld certificate,
// which a liar could otherwise start again and again.
//
// SPEC: A step waits for the trash at most twice the longest trash time, from when it fell due or the members last changed.
func (v *vault) checkStepsTrash(x index, next ledger.Charter, w Wish) error {
	// SPEC: It does not wait for the trash if the member that loses its vote signs nothing anyway.
	if w.Vacant {
		return nil
	}
	chain := v.chain()
	// The second of two seats must follow at once. It takes no signer away, and needs no further one.
	if ch := chain.Current(); len(next.Members) > len(ch.Members) && next.Quorum() == ch.Quorum() {
		return nil
	}
	from := w.Due
	if changed := chain.VotersSince(); changed.After(from) {
		from = changed
	}
	limit := from.Add(2 * longestTrash(chain))
	if !v.store.cfg.Now().Before(limit) {
		return nil
	}
	end, err := v.trashEnd(x, next, func(ident.CID) bool { return true })
	if err != nil {
		return err
	}
	return awaitTrash(min(end, ledger.Millis(limit)))
}

func longestTrash(chain ledger.Chain) time.Duration {
	return ledger.Strictest(chain.Since(chain.ID())...).Trash
}

// checkOwnersTrash is checkStepsTrash for an owner's successor that has not waited. The owner's allowance leaves a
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
	end, err := v.trashEnd(x, next, stepped)
	if err != nil {
		return err
	}
	return awaitTrash(end)
}

// hasStepAfter reports whether the members have made any of the charters after one.
func hasStepAfter(chain ledger.Chain, charter ident.CID) bool {
	since := chain.Since(charter)
	return len(since) > 0 && slices.ContainsFunc(since[1:], ledger.Charter.ByMembers)
}

// trashEnd returns until when, in ms, too few members of a successor could undo a release of a charter that counts.
// It is 0 if they lose no undo.
//
// SPEC: for each release in the trash, a quorum of the successor has had its votes ever since the release's charter
func (v *vault) trashEnd(x index, next ledger.Charter, counts func(charter ident.CID) bool) (last int64, err error) {
	chain := v.chain()
	if chain.Current().SameVoters(next) {
		return 0, nil
	}
	ends, err := v.trashEnds(x)
	for charter, end := range ends {
		if counts(charter) && !chain.KeepsUndo(charter, next) {
			last = max(last, end)
		}
	}
	return last, err
}

// awaitTrash returns the refusal for a result of trashEnd.
func awaitTrash(end int64) error {
	const why = "the new members could not undo a deletion that is in the trash"
	switch end {
	case 0:
		return nil
	case undated:
		return &ledger.Obstacle{Kind: ledger.AwaitsTrash, Err: fmt.Errorf("%w: %s", ledger.ErrPostponed, why)}
	}
	until := ledger.Time(end)
	return &ledger.Obstacle{Kind: ledger.AwaitsTrash, Until: until, Err: fmt.Errorf("%w until %s: %s", ledger.ErrPostponed, formatTime(until), why)}
}

// trashEnds returns for each charter when the last of its releases leaves the trash. No trash time runs
// during a freeze: see prolong.
func (v *vault) trashEnds(x index) (map[ident.CID]int64, error) {
	chain, now := v.chain(), ledger.Millis(v.store.cfg.Now())
	if x.frozen(v.inForce().CID()) {
		now = min(now, x.number(aboutFrozenAt))
	}
	inherited := ledger.Millis(chain.VotersSince().Add(longestTrash(chain)))
	ends := map[ident.CID]int64{}
	err := x.eachRelease(func(_ ident.CID, r releaseRecord) error {
		if r.mayBeUndone(now) {
			ends[r.Charter] = max(ends[r.Charter], r.Until)
		}
		// The last newcomer needs time to learn of the undo, before another member goes that could tell it.
		//
		// SPEC: A release that is held back counts as in the trash for one trash time after the members last changed.
		if r.undoOpen() && now < inherited {
			ends[r.Charter] = max(ends[r.Charter], inherited)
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
			err := fmt.Errorf("%w until request %.8s has ended, or %s at the latest", ledger.ErrPostponed, id.Hex(), formatTime(until))
			return &ledger.Obstacle{Kind: ledger.AwaitsRequest, Until: until, Err: err}
		}
	}
	return nil
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
