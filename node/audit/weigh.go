package audit

import (
	"errors"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
)

// This file keeps what the rule in whole.go needs, and says what follows from it.

// weigh takes in what came of the random groups of a visit: how many were proved, were
// lacking, and were not shown. Those of a holder that does not answer are none.
func (b *Board) weigh(w *visit, proved, lacks, untold int64) error {
	if err := errors.Join(b.recheck(w), b.hideMissing(w.at)); err != nil {
		return err
	}
	now := ledger.Millis(b.rules.Now())
	b.mu.Lock()
	v := b.record(w.at)
	v.Whole.heard(proved, lacks, untold, now)
	failsByShard := v.heardByShard(w, now, b.rules)
	v.Showing.heard(proved, proved+lacks+untold, now)
	r := b.reach(w.at.node, ident.PublicKey{})
	scant, silent := max(v.Whole.Scant, v.ByShard.Scant), w.contact != Served && !r.away(b.rules.Now())
	if w.admits(w.byGroup) || w.admits(w.byShard) {
		scant = max(scant, 1) // a round that does not count against a holder does not end its wait either
		v.Excused += excuseCost
	} else if scant == 0 && proved > 0 && lacks+untold == 0 && len(w.lacking) == 0 {
		v.Excused = max(v.Excused-1, 0)
	}
	if v.Whole.Failed > 0 {
		scant = 0 // that it shows too little is known: it is gone only if it shows nothing
	}
	v.Mute.heard(v.unanswered.heard(w.spoke, w.owed, r.served), silent, scant, now, 3*b.rules.Every)
	turned := true
	switch {
	case w.spoke == something && v.Missing >= v.Shards && v.blamed():
		// Nothing is left that it could prove, and all of it is repaired: it may get it again.
		v.Whole, v.ByShard, v.Mute = whole{}, whole{}, mute{}
	case v.Whole.Failed == 0 && (failsByShard || v.Whole.fails(lacks, now, v.Mute, b.rules)):
		v.Whole.Failed, v.Whole.Clean, v.Whole.Shown, v.Mute, v.Hurry, v.listed = now, 0, 0, mute{}, true, 0
	case v.Whole.Failed > 0 && v.Whole.recovered(v.lastListed(now), v.Shards, v.Missing):
		v.Whole, v.ByShard, v.Mute = whole{}, whole{}, mute{}
	default:
		turned = false
	}
	failed := v.Whole.Failed > 0
	b.mu.Unlock()
	if turned { // what was shown before says nothing, also if the last word of it was lost in a crash
		return b.update(func(tx *bbolt.Tx) error { return drop(tx.Bucket(bucketShown), w.at.key()) })
	}
	if failed && len(w.proved) > 0 {
		return errors.Join(b.show(w.at, w.proved), b.hideMissing(w.at)) // a missing shard may have a good group
	}
	return nil
}

// heardByShard takes in a visit's draws by shard, and reports whether the holder fails by them.
// Proofs of large shards do not clear a holder that lacks small ones.
func (v *record) heardByShard(w *visit, now int64, rules Rules) (fails bool) {
	proved, lacks, untold := w.counts(w.byShard)
	v.ByShard.heard(proved, lacks, untold, now)
	v.ByShard.Clean = 0 // only draws by group count towards recovery
	if lacks > 0 || untold > 0 && v.ByShard.Scant == scantMost {
		v.Whole.Clean = 0
	}
	return v.ByShard.fails(lacks, now, mute{}, rules)
}

// lastListed is when a failed holder last listed all its shards. A large one that has lost a disk needs
// several rounds for that, and its buckets differ until it is given shards again.
func (v *record) lastListed(now int64) int64 {
	if v.listed == custody.Buckets {
		return now
	}
	return v.Inventory
}

// blamed reports whether anything is held against the holder as a whole.
func (v *record) blamed() bool { return v.Whole != whole{} || v.ByShard != whole{} || v.Mute != mute{} }

// recheck forgets all that a failed holder has shown once too much of it fails in new draws. It could
// else prove every shard, stay failed by withholding its inventory, and drop them unnoticed.
//
// SPEC: Those proofs are void once over a quarter of the proved shards fail new challenges.
func (b *Board) recheck(w *visit) error {
	if w.contact != Served {
		return nil
	}
	change := func(d drawn) int64 {
		return lackStep*b.shownAmong(w.at, slices.Concat(d.lacks, d.untold, d.refused)) - b.shownAmong(w.at, d.proved)
	}
	byGroup, byShard := change(w.byGroup), change(w.byShard)
	b.mu.Lock()
	defer b.mu.Unlock()
	v := b.record(w.at)
	v.Whole.relapse, v.ByShard.relapse = max(v.Whole.relapse+byGroup, 0), max(v.ByShard.relapse+byShard, 0)
	if max(v.Whole.relapse, v.ByShard.relapse) < lacksMost {
		return nil
	}
	err := b.update(func(tx *bbolt.Tx) error { return drop(tx.Bucket(bucketShown), w.at.key()) })
	if err == nil {
		v.Whole.relapse, v.ByShard.relapse, v.Whole.Shown = 0, 0, 0
	}
	return err
}

// shownAmong counts those of the shards that a failed holder has shown.
func (b *Board) shownAmong(at place, shards []custody.Shard) (n int64) {
	_ = b.db.View(func(tx *bbolt.Tx) error {
		for _, s := range shards {
			if tx.Bucket(bucketShown).Get(append(at.key(), shardKey(s)...)) != nil {
				n++
			}
		}
		return nil
	})
	return n
}

// relieve forgets what is held against holders as a whole with which the ledger places no
// shard any more. Nothing is left that they could prove: else they would be given none ever
// again. Their weight stays as low as they have made it.
func (b *Board) relieve(vault ident.CID, nodes map[ident.PublicKey]*stock) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for at, v := range b.holdersOf(vault) {
		if k := nodes[at.node]; (k == nil || k.shards == 0) && v.blamed() {
			v.Whole, v.ByShard, v.Mute, v.Shards = whole{Shown: v.Whole.Shown}, whole{}, mute{}, 0 // hideMoved counts Shown down
			b.changed[at] = true
		}
	}
}

// show remembers shards of which a holder that has failed has proved something since.
func (b *Board) show(at place, shards []custody.Shard) error {
	added, err := b.addRows(at, shards, [][]byte{bucketShown}, func(tx *bbolt.Tx, key []byte) (int64, error) {
		if tx.Bucket(bucketShown).Get(key) != nil {
			return 0, nil
		}
		return 1, tx.Bucket(bucketShown).Put(key, []byte{1})
	})
	b.mu.Lock()
	defer b.mu.Unlock()
	b.record(at).Whole.Shown += added
	return err
}

// hide forgets that shards were shown: they are not the holder's any more, or are missing.
func (b *Board) hide(at place, shards []custody.Shard) error {
	taken, err := b.rows(at, shards, func(tx *bbolt.Tx, key []byte) (int64, error) {
		if tx.Bucket(bucketShown).Get(key) == nil {
			return 0, nil
		}
		return 1, tx.Bucket(bucketShown).Delete(key)
	})
	b.mu.Lock()
	defer b.mu.Unlock()
	b.record(at).Whole.Shown -= taken
	return err
}

// hideMissing forgets what was shown of shards that are missing now, so that none counts twice.
func (b *Board) hideMissing(at place) error {
	var missing []custody.Shard
	for e := range b.each(bucketShown, at.key()) {
		if b.knows(at, e.shard) {
			missing = append(missing, e.shard)
		}
	}
	return b.hide(at, missing)
}

// hideMoved forgets what was shown of shards that the ledger does not place there any more.
func (b *Board) hideMoved(v Vault) error {
	moved := map[place][]custody.Shard{}
	for e := range b.each(bucketShown, v.ID.Bytes()) {
		if !Holds(v.Map, e.at.node, e.shard) {
			moved[e.at] = append(moved[e.at], e.shard)
		}
	}
	var errs []error
	for at, shards := range moved {
		errs = append(errs, b.hide(at, shards))
	}
	return errors.Join(errs...)
}

// missing is how many shards count as missing: those that are known to be, and of a holder
// that has failed all that it has not proved since.
func (v *record) missing() int64 {
	if v.Whole.Failed == 0 {
		return v.Missing
	}
	return max(v.Missing, v.Shards-v.Whole.Shown)
}

// Lacks reports whether a holder has lost one shard, by its own word or by its lies. That it
// never answers for the shard does not count: it may answer others.
func (b *Board) Lacks(vault ident.CID, node ident.PublicKey, s custody.Shard) bool {
	a, known := b.absence(place{vault, node}, s)
	return known && !a.mute
}

// MissingSince returns since when one shard is known to be missing, whatever says so: by the
// holder's word, or since it has failed as a whole. It is zero for one that is not.
func (b *Board) MissingSince(vault ident.CID, node ident.PublicKey, s custody.Shard) (since time.Time) {
	at := place{vault, node}
	if a, known := b.absence(at, s); known {
		since = ledger.Time(a.since)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if v := b.holders[at]; v != nil && v.Whole.Failed > 0 {
		if failed := ledger.Time(v.Whole.Failed); since.IsZero() || failed.Before(since) {
			since = failed
		}
	}
	return since
}

// absence returns what is known of a shard that is missing.
func (b *Board) absence(at place, s custody.Shard) (a absence, known bool) {
	_ = b.db.View(func(tx *bbolt.Tx) error {
		a, known = parseAbsence(tx.Bucket(bucketMissing).Get(append(at.key(), shardKey(s)...)))
		known = known && !a.promised()
		return nil
	})
	return a, known
}

// Unproved reports whether one shard is among those that a holder has not proved since it
// failed as a whole.
func (b *Board) Unproved(vault ident.CID, node ident.PublicKey, s custody.Shard) (unproved bool) {
	at := place{vault, node}
	b.mu.Lock()
	v := b.holders[at]
	failed := v != nil && v.Whole.Failed > 0
	b.mu.Unlock()
	_ = b.db.View(func(tx *bbolt.Tx) error {
		unproved = failed && tx.Bucket(bucketShown).Get(append(at.key(), shardKey(s)...)) == nil
		return nil
	})
	return unproved
}

// Failed returns the holders of a vault that have failed as a whole, each with the shards
// that it has proved since: all others count as lost.
func (b *Board) Failed(vault ident.CID) map[ident.PublicKey]map[custody.Shard]bool {
	all := map[ident.PublicKey]map[custody.Shard]bool{}
	for _, h := range b.Holders(vault) {
		if h.FailedSince.IsZero() {
			continue
		}
		all[h.Node] = map[custody.Shard]bool{}
		for e := range b.each(bucketShown, place{vault, h.Node}.key()) {
			all[h.Node][e.shard] = true
		}
	}
	return all
}

// showing is what part of the groups that were drawn a holder has shown, whatever its
// reasons: a mean over half days, of which each newer one counts a twentieth.
type showing struct {
	Part   int64 `cbor:"p,omitempty"` // the half day, since 1970
	Asked  int64 `cbor:"a,omitempty"` // in it
	Proved int64 `cbor:"s,omitempty"`
	Lack   int64 `cbor:"l,omitempty"` // the mean of those before, of what was not shown, in millionths
}

const showingParts = 20

// heard takes a round in. What a clock that was set back says goes to the newest part, as in uptime.count.
func (s *showing) heard(proved, asked, now int64) {
	switch part := now / uptimePart.Milliseconds(); {
	case part > s.Part:
		*s = showing{Part: part, Lack: million - s.share()}
	case s.Part > part+1:
		s.Part = part
	}
	s.Asked, s.Proved = s.Asked+asked, s.Proved+proved
}

// share is the part that was shown, in millionths.
func (s showing) share() int64 {
	if s.Asked == 0 {
		return million - s.Lack
	}
	now := (s.Asked - s.Proved) * million / s.Asked
	return million - (s.Lack*(showingParts-1)+now)/showingParts
}
