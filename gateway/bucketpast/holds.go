package bucketpast

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/ledger"
)

const (
	// markPrefix begins the keys of the rows that say which commit keeps a locked version.
	markPrefix = "h"

	legalTerm = 365 * day // of the hold for a legal hold
	plainTerm = 10 * legalTerm

	// Locked versions are committed once they have so many bytes of rows, or name so many logs.
	batchBytes = 16 << 20
	batchLogs  = 1 << 14
	markRows   = 1000 // in one transaction
)

// wanted returns the holds that a lock calls for, and whether those that it has fall short of them. Strict is the
// charter's limit.
//
// SPEC: Compliance mode gets a strict hold until its date, governance mode a plain one, and a legal hold a plain one
// for a year. ... A hold that cannot reach its date is renewed when half of its term has passed.
func wanted(l bucket.Lock, has ledger.Kept, now time.Time, strict time.Duration) (want ledger.Kept, due bool) {
	reach := func(date time.Time, term time.Duration, has int64) int64 {
		if date.After(now.Add(term)) {
			due = due || has < now.Add(term/2).UnixMilli()
			return now.Add(term).UnixMilli()
		}
		due = due || has < date.UnixMilli()
		return date.UnixMilli()
	}
	if l.Retains(now) {
		want.Until = reach(l.Until, max(plainTerm, strict), has.Until)
		if l.Mode == bucket.Compliance && strict > 0 {
			want.StrictUntil = reach(l.Until, strict, has.StrictUntil)
		}
	}
	if l.Hold == bucket.HoldOn {
		want.Until = max(want.Until, reach(now.Add(2*legalTerm), legalTerm, has.Until))
	}
	return want, due
}

// group is locked versions whose holds end in the same months. One commit keeps them.
type group struct {
	holds  ledger.Kept // the latest dates among them
	rows   []table.Row
	marks  [][]byte
	bucket string // of the last version
}

func month(ms int64) time.Time {
	t := time.UnixMilli(ms).UTC()
	return time.Date(t.Year(), t.Month(), 1, 0, 0, 0, 0, time.UTC)
}

// load measures rows that wait for a commit.
type load struct {
	bytes int
	logs  map[uint64]bool
}

func (l *load) count(row table.Row) {
	if l.logs == nil {
		l.logs = map[uint64]bool{}
	}
	l.bytes += 128 + 2*len(row.Key) + len(row.Value) + 64*len(row.Chunks)
	for _, c := range row.Chunks {
		l.logs[c.Log] = true
	}
}

func (l *load) full() bool { return l.bytes >= batchBytes || len(l.logs) >= batchLogs }

// batch gathers versions that need new holds.
type batch struct {
	groups []*group
	load
}

func (b *batch) add(h bucket.Held, parts []table.Row, want ledger.Kept) {
	i := slices.IndexFunc(b.groups, func(g *group) bool {
		return month(g.holds.Until).Equal(month(want.Until)) && month(g.holds.StrictUntil).Equal(month(want.StrictUntil))
	})
	if i < 0 {
		i, b.groups = len(b.groups), append(b.groups, &group{})
	}
	g, rows := b.groups[i], append(parts, h.Row)
	if g.bucket != h.Bucket {
		g.rows = append(g.rows, h.Settings)
	}
	g.holds = ledger.Kept{Until: max(g.holds.Until, want.Until), StrictUntil: max(g.holds.StrictUntil, want.StrictUntil)}
	g.rows, g.marks, g.bucket = append(g.rows, rows...), append(g.marks, markKey(h.Object)), h.Bucket
	for _, row := range rows {
		b.count(row)
	}
}

func markKey(o *bucket.Object) []byte { return append([]byte(markPrefix), o.Identity()...) }

// holdsOf returns what the ledger says of the commit that a mark names. A missing mark names none.
func holdsOf(mark table.Row, kept map[ident.CID]ledger.Kept) ledger.Kept {
	id, _ := ident.CIDFromBytes(mark.Value)
	return kept[id]
}

// holdLocked gives every locked version the holds that it lacks, and returns how many those were.
func (k *Keeper) holdLocked(ctx context.Context) (n int, err error) {
	select {
	case k.holding <- struct{}{}:
		defer func() { <-k.holding }()
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	kept, err := k.vault.Holds(ctx)
	if err != nil {
		return 0, err
	}
	now, strict := k.vault.Now(), time.Duration(k.vault.Charter().StrictHolds)*time.Second
	if err := k.dropMarks(ctx, kept, now); err != nil {
		return 0, err
	}
	v, b := tablestore.Paged(ctx, k.store), batch{}
	for h, err := range bucket.Locked(v, now) {
		if err != nil {
			return n, err
		}
		mark, _, err := v.Get(markKey(h.Object))
		if err != nil {
			return n, err
		}
		if want, due := wanted(h.Lock, holdsOf(mark, kept), now, strict); due {
			if err := k.gather(ctx, &b, h, want, &n); err != nil {
				return n, err
			}
		}
	}
	err = k.hold(ctx, b.groups, &n)
	return n, err
}

// gather adds a version to a batch, and holds the batch once it is full.
//
// SPEC: A version whose parts are too many for one commit gets several of its own, with equal holds. Only the last has its row.
func (k *Keeper) gather(ctx context.Context, b *batch, h bucket.Held, want ledger.Kept, versions *int) error {
	var parts []table.Row
	size, alone := load{}, false
	for part, err := range h.Parts {
		if errors.Is(err, bucket.ErrChanged) { // the version was deleted meanwhile
			return nil
		} else if err != nil {
			return err
		}
		if size.full() {
			if err := k.hold(ctx, []*group{{holds: want, rows: parts}}, versions); err != nil {
				return err
			}
			parts, size, alone = nil, load{}, true
		}
		parts = append(parts, part)
		size.count(part)
	}
	if alone { // the mark must not promise longer holds than the other commits have
		b = &batch{}
	}
	if b.add(h, parts, want); !alone && !b.full() {
		return nil
	}
	groups := b.groups
	*b = batch{}
	return k.hold(ctx, groups, versions)
}

// hold commits groups, holds the commits, and counts the versions.
//
// SPEC: A version is marked only after the holds of its commit are final.
func (k *Keeper) hold(ctx context.Context, groups []*group, versions *int) error {
	if len(groups) == 0 {
		return nil
	}
	sets := make([][]table.Row, len(groups))
	for i, g := range groups {
		sets[i] = g.rows
	}
	made, failure := k.store.Keep(ctx, sets)
	for i, c := range made {
		g := groups[i]
		var err error
		if g.holds.StrictUntil > 0 {
			err = k.vault.Hold(ctx, c.Entry, time.UnixMilli(g.holds.StrictUntil), true)
		}
		if err == nil && g.holds.Until > g.holds.StrictUntil {
			err = k.vault.Hold(ctx, c.Entry, time.UnixMilli(g.holds.Until), false)
		}
		if err == nil {
			err = k.each(ctx, g.marks, func(tx table.Tx, key []byte) { tx.Put(table.Row{Key: key, Value: c.Entry.Bytes()}) })
		}
		if failure = errors.Join(failure, err); err == nil {
			*versions += len(g.marks)
		}
	}
	if failure != nil {
		return fmt.Errorf("hold locked versions: %w", failure)
	}
	return nil
}

// dropMarks deletes the marks whose holds have ended.
func (k *Keeper) dropMarks(ctx context.Context, kept map[ident.CID]ledger.Kept, now time.Time) error {
	var ended [][]byte
	for mark, err := range tablestore.Paged(ctx, k.store).Scan([]byte(markPrefix)) {
		if err != nil {
			return err
		}
		if !bytes.HasPrefix(mark.Key, []byte(markPrefix)) {
			break
		}
		if holdsOf(mark, kept).Until <= now.UnixMilli() {
			ended = append(ended, mark.Key)
		}
		if len(ended) == markRows {
			if err := k.each(ctx, ended, table.Tx.Delete); err != nil {
				return err
			}
			ended = nil
		}
	}
	return k.each(ctx, ended, table.Tx.Delete)
}

// each changes marks, in as many transactions as they need.
func (k *Keeper) each(ctx context.Context, keys [][]byte, change func(table.Tx, []byte)) error {
	for some := range slices.Chunk(keys, markRows) {
		err := k.store.UpdateVital(ctx, func(tx table.Tx) error {
			for _, key := range some {
				change(tx, key)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
