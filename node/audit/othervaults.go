package audit

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule that silence in one vault counts in no other. A question goes with its vault's
// charters, and an invented vault can have so many that every question times out on a slow line.
//
// SPEC: Silence counts in a vault only as far as that vault's own questions went unanswered.

// contactIn enters how a node took a question of one vault.
func (b *Board) contactIn(at place, c Contact) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r, v := b.reach(at.node, ident.PublicKey{}), b.record(at)
	switch {
	case v.Reach != nil:
	case v.Issued+v.Timeouts+v.Round == 0: // this is the vault's first question
		v.Reach = &reach{Since: ledger.Millis(b.rules.Now())}
	default: // this board has it for all vaults together
		v.Reach = &reach{Asked: r.Asked, Last: r.Last, Since: r.Since, Down: r.Down, Excused: r.Excused, Up: slices.Clone(r.Up)}
	}
	v.Reach.Away, v.Reach.Absent = r.Away, r.Absent
	now, within := b.rules.Now(), 3*b.rules.Every
	v.Reach.heard(c, now, within)
	r.heard(c, now, within)
}

// confirmedBy returns r without the silence that one vault's own questions do not show.
func (r reach) confirmedBy(own *reach) reach {
	if own == nil {
		return r
	}
	if r.Last == Silent && own.Last != Silent {
		r.Last, r.Since, r.Asked = own.Last, own.Since, own.Asked
	}
	r.Down, r.Excused = min(r.Down, own.Down), min(r.Excused, own.Excused)
	if !own.Up.seldom() && (r.Up.seldom() || own.Up.share() > r.Up.share()) {
		r.Up = own.Up
	}
	return r
}
