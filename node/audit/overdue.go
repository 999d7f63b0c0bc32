package audit

import (
	"errors"

	"go.etcd.io/bbolt"

	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/custody"
)

// This file holds the rule that no doubt stays open. Retests are limited, and a holder chooses how many
// doubts there are and which inventories it gives, so no finding may depend on a second question.
//
// SPEC: Once a doubt is older than the grace, each answered round that leaves it open counts as a failure.

// pressDoubts counts a round against the overdue doubts about a holder that has answered in it.
func (b *Board) pressDoubts(at place) error {
	now := ledger.Millis(b.rules.Now())
	var overdue []custody.Shard
	for e := range b.each(bucketDoubts, at.key()) {
		var d doubt
		if wire.Decode(e.value, &d) == nil && d.overdue(now, b.rules) {
			overdue = append(overdue, e.shard)
		}
	}
	missing, err := b.rows(at, overdue, func(tx *bbolt.Tx, key []byte) (int64, error) { return b.pressOne(tx, key, now) })
	b.count(at, missing, 0)
	return err
}

// overdue reports whether a doubt has outlasted the grace and nothing was added to it in this round,
// or whether it dates from a clock that was ahead.
func (d doubt) overdue(now int64, rules Rules) bool {
	return d.Last > now || now-d.First >= rules.RepairAfter.Milliseconds() && now-d.Last >= rules.Every.Milliseconds()/2
}

// pressOne returns 1 if the shard is missing from now on.
func (b *Board) pressOne(tx *bbolt.Tx, key []byte, now int64) (missing int64, err error) {
	doubts, found := tx.Bucket(bucketDoubts), tx.Bucket(bucketMissing)
	p := doubts.Get(key)
	if p == nil { // it was proved meanwhile
		return 0, nil
	}
	var d doubt
	if err := wire.Decode(p, &d); err != nil {
		return 0, err
	}
	switch {
	case d.Last > now:
		d = doubt{First: now, Last: now, Sources: d.Sources}
	case d.settles(fromSilence, now, b.rules):
		before, _ := parseAbsence(found.Get(key))
		a := before.again(now)
		a.mute = d.Sources&^untold == 0 // an admission that was never taken back is the holder's word
		return 1, errors.Join(doubts.Delete(key), found.Put(key, a.encode()))
	default:
		d.Last, d.Silent = now, d.Silent+1
	}
	if p, err = wire.Encode(d); err != nil {
		return 0, err
	}
	return 0, doubts.Put(key, p)
}
