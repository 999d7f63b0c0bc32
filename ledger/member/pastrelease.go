package member

import (
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds what a quorum of an earlier charter cannot release. A vault begins with few members,
// and those who were a quorum then may be fewer than may lie today, with keys that they have kept.
// So their certificates act only within their own charter's time: on its requests and snapshots, and
// with no credit for what later charters have released.
//
// SPEC: Each target must be a certified snapshot of that charter or an earlier one, past its
// retention under the strictest terms up to that charter (54)

// checkPast holds that for a release with its request. A member that has not got a snapshot yet takes
// the release later. One that holds every start passes over targets that it lacks: a head may have been
// replaced after the consents, and without this member no quorum might be left to undo the release.
// If such a target arrives after all, see refuteBeyond.
func (v *vault) checkPast(x index, asked ledger.Request, r ledger.Release, now time.Time) error {
	if asked.Charter != r.Charter || asked.Kind == ledger.RequestCharter {
		return notFree(r.Segments)
	}
	targets, err := v.withoutVoid(x, asked.Targets)
	if err != nil {
		return err
	}
	then, err := v.charterOf(r.Charter)
	if err != nil {
		return err
	}
	early := v.skipsRetention(then, asked)
	for _, target := range targets {
		due, ok, err := v.dueUnder(x, target, asked.Kind, r.Charter)
		if err != nil {
			return err
		}
		if early {
			due = now
		}
		if !ok || now.Add(ledger.ClockSkew).Before(due) {
			return notFree(r.Segments)
		}
	}
	return nil
}

// withoutVoid returns the targets that are certified here. It returns them all if there is no such one, or if
// entries of earlier charters may still arrive.
//
// SPEC: A member that holds every start passes over targets that it lacks, unless it lacks all.
func (v *vault) withoutVoid(x index, targets []ident.CID) ([]ident.CID, error) {
	if ready, err := x.ready(v.chain()); err != nil || !ready {
		return targets, err
	}
	var held []ident.CID
	for _, target := range targets {
		_, ok, err := x.certified(target)
		if err != nil {
			return nil, err
		}
		if ok {
			held = append(held, target)
		}
	}
	if len(held) == 0 {
		return targets, nil
	}
	return held, nil
}

// dueUnder returns from when on members of a charter let a snapshot go; false for never.
func (v *vault) dueUnder(x index, entry ident.CID, kind ledger.RequestKind, charter ident.CID) (due time.Time, ok bool, err error) {
	rec, ok, err := x.certified(entry)
	if err != nil || !ok {
		return due, false, err
	}
	l, err := rec.link()
	if err != nil {
		return due, false, err
	}
	e, err := ledger.ReadEntry(l.Entry)
	if err != nil {
		return due, false, err
	}
	_, at, err := ledger.KnownCertificate(l.Cert)
	if err != nil {
		return due, false, fmt.Errorf("read certificate of entry %s: %w", entry, err)
	}
	since, later := v.chain().Since(e.Charter), len(v.chain().Since(charter))-1
	if later < 0 || later >= len(since) {
		return due, false, nil // it came after that charter
	}
	terms := ledger.Strictest(since[:len(since)-later]...)
	wait := terms.Retention
	if kind == ledger.RequestExpiry {
		wait = max(wait, time.Duration(terms.Expiry.After)*time.Second)
		ok = terms.Expiry != ledger.Expiry{}
	}
	return retainedFrom(at, e, rec).Add(wait), ok, nil
}

// retainedFrom returns when an entry's retention began. A former quorum can certify the entry again with any
// time, and hand that to a new member first. It cannot change the device's clock. That one may be wrong
// too, so it never counts for later than this member's first sight.
//
// SPEC: Retention then counts from the entry's time, or from its clock if that is later and not after the
// member's first sight.
func retainedFrom(certified time.Time, e ledger.Entry, rec record) time.Time {
	if own := ledger.Time(e.Clock); own.After(certified) && !own.After(ledger.Time(rec.Seen).Add(ledger.ClockSkew)) {
		return own
	}
	return certified
}

// checkSeated refuses releases until the charter in force names this node and its vote key, and the node
// holds all entries before it. Any peer can hand a future or wiped member an old charter and part
// of its entries; a release of that charter would escape every check of this file. The key of the node's
// certificate outlives a database, and then proves no seat.
func (v *vault) checkSeated() error {
	c, why := v.constitution(), ledger.ErrBehind
	if c.key.IsZero() || v.store.lost.covers(c.key.Public(), c.chain.First()) {
		why = ErrNoSeat
	} else if c.ready {
		return nil
	}
	return fmt.Errorf("vault %s: %w: this node accepts deletions once it is a member and has caught up", v.id, why)
}
