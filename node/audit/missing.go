package audit

import (
	"errors"
	"iter"
	"math/rand/v2"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/custody"
)

// This file holds the rule of when a shard is missing.
//
// SPEC: A shard is missing if its holder says so twice, at least half a round apart, or
// inventory and challenge agree; if it returns wrong bytes three times in a row; or if it
// answers for other shards but fails on this one three times over the grace.

// Shard is one that a holder should have and does not.
type Shard struct {
	custody.Shard
	Node  ident.PublicKey // the holder
	Since time.Time       // when that was found out

	// Mute says that the holder has not said so, and not lied: it answers for others, and never
	// for this one, or says that it cannot tell. Others may find otherwise, and have to be asked.
	Mute bool
}

// source is where a doubt about a shard comes from.
type source int

const (
	fromChallenge source = 1 << iota // the holder said in an audit that it does not have it, or that it is bad
	fromInventory                    // its inventory does not list it
	fromSilence                      // it answers for others and not for this one
	fromExcuse                       // it answers that it cannot tell now: one of its volumes is away, or fails

	untold = fromSilence | fromExcuse
)

// doubt is that a holder may not have a shard. Times are in milliseconds.
type doubt struct {
	First   int64  `cbor:"first"`
	Last    int64  `cbor:"last"`
	Sources source `cbor:"src"`
	Silent  int64  `cbor:"silent"` // times that it said nothing of the shard, and did of others
}

// silences is how often a holder may answer for others and say nothing of one shard.
const silences = 3

// settles says whether one more word makes the shard a missing one.
func (d doubt) settles(from source, now int64, rules Rules) bool {
	apart := now-d.Last >= rules.Every.Milliseconds()/2
	switch {
	case from&untold != 0:
		return d.Silent+1 >= silences && now-d.First >= rules.RepairAfter.Milliseconds()
	case d.Sources&^untold == 0:
		return false // the first word
	}
	return apart || d.Sources&from == 0
}

// doubted enters what was found of shards of one holder, all from the same source, and
// returns how many of them are missing from now on.
func (b *Board) doubted(at place, from source, shards []custody.Shard) (missing int64, err error) {
	now := ledger.Millis(b.rules.Now())
	missing, err = b.addRows(at, shards, findingBuckets, func(tx *bbolt.Tx, key []byte) (int64, error) { return b.doubtOne(tx, key, from, now) })
	failed := missing
	if from&untold != 0 {
		failed = 0 // a volume that is not there is an accident, and no failed audit
	}
	b.count(at, missing, failed)
	return missing, err
}

func (b *Board) doubtOne(tx *bbolt.Tx, key []byte, from source, now int64) (missing int64, err error) {
	doubts, found := tx.Bucket(bucketDoubts), tx.Bucket(bucketMissing)
	before, known := parseAbsence(found.Get(key))
	if known && !before.promised() {
		return 0, speak(found, key, before, from&untold == 0)
	}
	d := doubt{First: now}
	if p := doubts.Get(key); p != nil {
		if err := wire.Decode(p, &d); err != nil {
			return 0, err
		}
		if d.Last > now { // the clock was set back
			d = doubt{First: now}
		}
		if d.settles(from, now, b.rules) {
			a := before.again(now)
			a.mute = from&untold != 0
			return 1, errors.Join(doubts.Delete(key), found.Put(key, a.encode()))
		}
		if now-d.Last < b.rules.Every.Milliseconds()/2 && d.Sources&from != 0 {
			return 0, nil // the same word once more
		}
	}
	d.Last, d.Sources = now, d.Sources|from
	if from&untold != 0 {
		d.Silent++
	}
	p, err := wire.Encode(d)
	if err != nil {
		return 0, err
	}
	return 0, doubts.Put(key, p)
}

// speak notes that a holder has said of a shard, that was missing without its word, whether it
// has it.
func speak(found *bbolt.Bucket, key []byte, a absence, spoken bool) error {
	if !a.mute || !spoken {
		return nil
	}
	a.mute = false
	return found.Put(key, a.encode())
}

// count adds to what is missing of a holder, and to its failures. What is found once makes
// the auditor look closer, at so many groups as find the loss of one in a hundred.
func (b *Board) count(at place, missing, failed int64) {
	if missing == 0 && failed == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	v := b.record(at)
	v.Missing = max(v.Missing+missing, 0)
	if missing > 0 {
		v.Alert = SamplesForOnePercent
	}
	if failed > 0 {
		v.failed(failed)
	}
}

// Lost enters shards that a holder does not have, for sure: its own shelf has said so,
// or it has sent other bytes for them again and again.
func (b *Board) Lost(vault ident.CID, node ident.PublicKey, shards ...custody.Shard) error {
	at := place{vault, node}
	_, err := b.lost(at, shards)
	if err != nil {
		b.mu.Lock()
		defer b.mu.Unlock()
		v := b.record(at)
		v.unrecorded, v.Hurry = true, true
	}
	return err
}

// lost returns how many of the shards were not known to be missing.
func (b *Board) lost(at place, shards []custody.Shard) (added int64, err error) {
	now := ledger.Millis(b.rules.Now())
	added, err = b.addRows(at, shards, findingBuckets, func(tx *bbolt.Tx, key []byte) (int64, error) {
		before, known := parseAbsence(tx.Bucket(bucketMissing).Get(key))
		if known && !before.promised() {
			return 0, speak(tx.Bucket(bucketMissing), key, before, true)
		}
		return 1, errors.Join(tx.Bucket(bucketDoubts).Delete(key), tx.Bucket(bucketMissing).Put(key, before.again(now).encode()))
	})
	b.count(at, added, added)
	return added, err
}

// knows reports whether a shard is known to be missing.
func (b *Board) knows(at place, s custody.Shard) (known bool) {
	_ = b.db.View(func(tx *bbolt.Tx) error {
		a, there := parseAbsence(tx.Bucket(bucketMissing).Get(append(at.key(), shardKey(s)...)))
		known = there && !a.promised()
		return nil
	})
	return known
}

// Found forgets that shards of a holder are missing, or in doubt: it has proved them,
// or they are not its own any more.
func (b *Board) Found(vault ident.CID, node ident.PublicKey, shards ...custody.Shard) error {
	at := place{vault, node}
	found, err := b.rows(at, b.entered(at, shards), forgetRow)
	b.count(at, -found, 0)
	return err
}

// relisted ends the doubts about shards that an inventory lists again. A list is no proof: what was
// found missing stays on record, and with it that the holder has had its receipt.
func (b *Board) relisted(at place, shards []custody.Shard) error {
	_, err := b.rows(at, shards, func(tx *bbolt.Tx, key []byte) (int64, error) {
		if tx.Bucket(bucketMissing).Get(key) != nil {
			return 0, tx.Bucket(bucketDoubts).Delete(key)
		}
		return forgetRow(tx, key)
	})
	return err
}

// forgetRow returns 1 if the shard was missing.
func forgetRow(tx *bbolt.Tx, key []byte) (found int64, err error) {
	if a, known := parseAbsence(tx.Bucket(bucketMissing).Get(key)); known && !a.promised() {
		found = 1
	}
	return found, errors.Join(tx.Bucket(bucketDoubts).Delete(key), tx.Bucket(bucketMissing).Delete(key), tx.Bucket(bucketGroups).Delete(key))
}

// entered returns those of the shards that are missing, or in doubt: mostly none, and
// then nothing has to be written.
func (b *Board) entered(at place, shards []custody.Shard) (known []custody.Shard) {
	_ = b.db.View(func(tx *bbolt.Tx) error {
		for _, s := range shards {
			key := append(at.key(), shardKey(s)...)
			if tx.Bucket(bucketDoubts).Get(key) != nil || tx.Bucket(bucketMissing).Get(key) != nil {
				known = append(known, s)
			}
		}
		return nil
	})
	return known
}

// Missing goes through the shards of a vault that their holders do not have, by holder.
// What changes meanwhile may or may not be seen.
func (b *Board) Missing(vault ident.CID) iter.Seq[Shard] {
	return func(yield func(Shard) bool) {
		for s := range b.each(bucketMissing, vault.Bytes()) {
			a, ok := parseAbsence(s.value)
			if ok && !a.promised() && !yield(Shard{s.shard, s.at.node, ledger.Time(a.since), a.mute}) {
				return
			}
		}
	}
}

// open returns some of what is to be asked for again: shards of which the holder has said
// something, those that are missing included, since it may have them again; and shards
// for which it did not answer. Shards that count as held only by a receipt come first, and have their own limit.
func (b *Board) open(at place, random *rand.Rand) (talked, silent []custody.Shard) {
	for e := range b.around(bucketDoubts, at, random) {
		var d doubt
		if wire.Decode(e.value, &d) != nil {
			continue
		}
		if d.Sources&^fromInventory == fromSilence && len(silent) < retestLimit {
			silent = append(silent, e.shard)
		}
		if d.Sources&(fromChallenge|fromExcuse) != 0 && len(talked) < retestLimit {
			talked = append(talked, e.shard)
		}
	}
	var promised []custody.Shard
	for e := range b.around(bucketMissing, at, random) {
		switch a, _ := parseAbsence(e.value); {
		case a.promised() && len(promised) < retestLimit:
			promised = append(promised, e.shard)
		case !a.promised() && len(talked) < retestLimit:
			talked = append(talked, e.shard)
		}
	}
	talked = slices.DeleteFunc(talked, func(s custody.Shard) bool { return slices.Contains(promised, s) })
	return append(promised, talked...), silent
}

// doubtedBy goes through the shards of a holder whose only doubt has one source.
func (b *Board) doubtedBy(at place, from source) iter.Seq[custody.Shard] {
	return func(yield func(custody.Shard) bool) {
		for e := range b.each(bucketDoubts, at.key()) {
			var d doubt
			if wire.Decode(e.value, &d) == nil && d.Sources == from && !yield(e.shard) {
				return
			}
		}
	}
}

// tell enters what a visit says about the holder as a whole, and how many shards it has
// lied about that were not known to be missing. Unrecorded says that findings could not be written.
//
// SPEC: A holder whose findings do not fit is not reported as whole
func (b *Board) tell(w *visit, lies int64, unrecorded bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.rules.Now()
	v := b.record(w.at)
	v.Issued, v.visited = v.Issued+w.issued, ledger.Millis(now)
	v.passed(w.passed)
	switch {
	case w.contact != Served:
		v.Timeouts++
	case len(w.silent)+len(w.excused) == 0 && !w.withheld && !w.refused && v.Whole.Failed == 0:
		v.Round = ledger.Millis(now)
	}
	v.bucket, v.listed = w.bucket, min(v.listed+w.listed, custody.Buckets)
	if unrecorded {
		v.unrecorded, v.Hurry = true, true
	} else if w.compared > 0 {
		v.Inventory, v.Hurry, v.unrecorded = w.compared, false, false
	}
	// What it has just said of one shard is reason to look at all of them, and to ask
	// once more about what its inventory lacks.
	v.Hurry = v.Hurry || w.news || len(w.lacking) > 0
	for range lies {
		v.lied(now)
	}
}
