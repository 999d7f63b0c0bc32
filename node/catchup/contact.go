package catchup

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/findings"
	"holdfast/node/volume"
)

// This file holds the rule of when a member knows enough of moves to find that a shard is free.
//
// SPEC: A member counts nothing by its own finding, and repairs nothing, until it has caught up with
// the moves of a quorum, itself included, or has reached other members for a tenth of the grace.

// fewPart is what part of the grace a member waits that reaches no quorum. The first that it reaches
// after an outage may be the liars; but the others may also be gone for good.
const fewPart = 10

// contact is a series of runs and surveys in which this member has reached others.
type contact struct {
	ledgers *member.Store // another one, after a change of disks, may know less
	findings.Contact
	ends   time.Time // unless there is another one; by the wall clock, which counts a suspend
	enough bool      // it has reached a quorum, or has waited
	cutOff time.Time // of the last run, if it reached nobody
	saved  time.Time // when it was last written to the ledger
}

// lasts bounds the time between two runs, even if all that may lie use up their time.
func lasts(charter ledger.Charter) time.Duration {
	return time.Hour + 2*pullLimit*time.Duration(charter.Faults())
}

func (c contact) holds(p *volume.Stores, now time.Time) bool {
	return c.ledgers == p.Member && !now.Before(c.Unbroken) && now.Before(c.ends)
}

func (c contact) suffices() bool { return c.enough && c.cutOff.IsZero() }

// Informed implements findings.Informed.
func (u *Puller) Informed(p *volume.Stores, vault ident.CID) (findings.Contact, bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	c := u.contacts[vault]
	return c.Contact, c.holds(p, u.Now()) && c.suffices()
}

// Reached notes that so many other members have answered the steward, and has the next run begin soon
// if this member is not informed. That bounds its wait: members that hang, and invented vaults that end
// the turn, can keep every run from coming to the moves.
func (u *Puller) Reached(ctx context.Context, charter ledger.Charter, others int) {
	if alone(charter, others) {
		return
	}
	now := u.Now().Round(0)
	u.noteContact(ctx, charter, now, func(c *contact) {
		if now.Sub(c.cutOff) >= u.Takeover.Grace()/fewPart {
			c.cutOff = time.Time{}
		}
		if !c.suffices() {
			u.hurryLocked(charter.ID())
		}
	})
}

// alone reports whether a member needs others and has none. Where none may lie, one completes a repair.
func alone(charter ledger.Charter, others int) bool { return others == 0 && charter.Faults() > 0 }

// allMoves takes the moves of all members, and notes how many have told all of theirs.
func (t *vaultPull) allMoves(ctx context.Context, charter ledger.Charter) {
	began, others, silent := t.Now().Round(0), 0, 0
	t.fromAll(ctx, charter, func(ctx context.Context, m ledger.Member) error {
		all, err := t.pullMoves(ctx, charter, m)
		if all {
			others++
		} else {
			t.askAgain(m)
		}
		return err
	})
	for _, m := range charter.Members {
		if t.silent[m.Node] {
			silent++
		} else if t.unchanged[m.Node] { // its summary says that it has told all
			others++
		}
	}
	switch {
	case others == 0 && silent+1 != len(charter.Members): // the run has not come so far, or a page was too large: that says nothing
	case alone(charter, others):
		t.mu.Lock()
		defer t.mu.Unlock()
		c := t.contacts[t.vault]
		c.cutOff = began
		t.contacts[t.vault] = c
	default:
		t.noteContact(context.WithoutCancel(ctx), charter, began, func(c *contact) {
			c.enough, c.cutOff = c.enough || others+1 >= charter.Quorum(), time.Time{}
		})
	}
}

// savePart is what part of the grace may pass before a contact that lasts is written again. An outage
// then seems longer by as much, which only delays this member's turn.
const savePart = 24

// saveContact returns since when the contact has had no long break, and when that was last written.
func (u *Puller) saveContact(p *volume.Stores, charter ledger.Charter, at time.Time) (steady, saved time.Time, err error) {
	u.mu.Lock()
	c := u.contacts[charter.ID()]
	u.mu.Unlock()
	gap := max(u.Takeover.Grace(), lasts(charter))
	if c.holds(p, at) && at.Sub(c.saved).Abs() < (gap-lasts(charter))/savePart {
		return c.Steady, c.saved, nil
	}
	if steady, err = p.Member.NoteContact(charter.ID(), at, gap); err == nil {
		saved = at
	}
	return steady, saved, err
}

// noteContact begins or prolongs the contact with a vault's members. It calls then with the lock held.
func (u *Puller) noteContact(ctx context.Context, charter ledger.Charter, at time.Time, then func(*contact)) {
	vault, grace := charter.ID(), u.Takeover.Grace()
	err := u.Volume.Use(ctx, func(p *volume.Stores) error {
		steady, saved, err := u.saveContact(p, charter, at)
		u.mu.Lock()
		defer u.mu.Unlock()
		c := u.contacts[vault]
		if !c.holds(p, at) {
			c = contact{ledgers: p.Member, Contact: findings.Contact{Unbroken: at}}
		}
		if c.Steady = steady; err != nil {
			c.Steady = c.Unbroken // a full ledger stops no repair
		}
		c.ends, c.saved = at.Add(lasts(charter)), saved
		c.enough = c.enough || at.Sub(c.Unbroken) >= grace/fewPart
		then(&c)
		u.contacts[vault] = c
		return err
	})
	if err != nil {
		u.Log.Debug("contact with the members not recorded", "vault", vault.String(), "reason", err)
	}
}
