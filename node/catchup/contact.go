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
// the moves of a quorum, itself included, or with those of fewer for a tenth of the grace.

// fewPart is what part of the grace a member waits that reaches no quorum. The first that it reaches
// after an outage may be the liars; but the others may also be gone for good.
const fewPart = 10

// contact is a series of runs in which this member has caught up with others.
type contact struct {
	ledgers *member.Store // another one, after a change of disks, may know less
	findings.Contact
	ends   time.Time // unless there is another such run; by the wall clock, which counts a suspend
	enough bool      // it has reached a quorum, or has waited
	cutOff bool      // the last run reached nobody
}

// lasts bounds the time between two runs, even if all that may lie use up their time.
func lasts(charter ledger.Charter) time.Duration {
	return time.Hour + 2*pullLimit*time.Duration(charter.Faults())
}

func (c contact) holds(p *volume.Stores, now time.Time) bool {
	return c.ledgers == p.Member && !now.Before(c.Unbroken) && now.Before(c.ends)
}

// Informed implements findings.Informed. If this member is not, the next run begins soon.
func (u *Puller) Informed(p *volume.Stores, vault ident.CID) (findings.Contact, bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	c := u.contacts[vault]
	informed := c.holds(p, u.Now()) && c.enough && !c.cutOff
	u.hurried = u.hurried || !informed
	return c.Contact, informed
}

// allMoves takes the moves of all members, and notes how many have told all of theirs.
func (t *vaultPull) allMoves(ctx context.Context, charter ledger.Charter) error {
	began, others := t.Now().Round(0), 0
	t.fromAll(ctx, charter, func(ctx context.Context, m ledger.Member) error {
		all, err := t.pullMoves(ctx, charter, m)
		if all {
			others++
		}
		return err
	})
	return t.Volume.Use(context.WithoutCancel(ctx), func(p *volume.Stores) error { return t.noteContact(p, charter, began, others) })
}

func (t *vaultPull) noteContact(p *volume.Stores, charter ledger.Charter, at time.Time, others int) (err error) {
	t.mu.Lock()
	c := t.contacts[t.vault]
	t.mu.Unlock()
	// Where none may lie, one member completes a repair alone.
	if c.cutOff = others == 0 && charter.Faults() > 0; !c.cutOff {
		if !c.holds(p, at) {
			c = contact{ledgers: p.Member, Contact: findings.Contact{Unbroken: at}}
		}
		grace := t.Takeover.Grace()
		if c.Steady, err = p.Member.NoteContact(t.vault, at, max(grace, lasts(charter))); err != nil {
			c.Steady = c.Unbroken // a full ledger stops no repair
		}
		c.ends = at.Add(lasts(charter))
		c.enough = c.enough || others+1 >= charter.Quorum() || at.Sub(c.Unbroken) >= grace/fewPart
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.contacts[t.vault] = c
	return err
}
