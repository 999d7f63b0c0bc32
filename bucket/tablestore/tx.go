package tablestore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/prefixquota"
	"holdfast/bucket/table"
	"holdfast/internal/system/memory"
	"holdfast/store/logs"
)

// smallStepBack is how far the clock may go back without the times of transactions doing so.
const smallStepBack = time.Minute

// heavyRow is the weight from which a row adds to the table's weight only what it has more than the row that it replaces.
const heavyRow = 4 << 10

// tx implements table.Tx. It runs while the journal is locked.
type tx struct {
	*view
	transaction
	epoch  *epoch
	batch  *journal.Batch
	owned  bool // nothing else reads its layer
	weight int64
	growth int64        // of the table's weight, at most
	kind   journal.Room // the room that it may use
	room   journal.Room // RoomForRows if that is there; otherwise RoomForDeletions or RoomForVital
	meters []meter
	err    error
}

// update runs a transaction of some kind. A vital one sees the keys that begin with a zero byte, and is taken during
// a shutdown.
func (e *epoch) update(ctx context.Context, kind journal.Room, change func(table.Tx) error) error {
	for {
		if err := e.transact(ctx, kind, e.nextTime, change); !errors.Is(err, errUnopened) {
			return err
		}
		if err := e.awaitGate(ctx); err != nil {
			return err
		}
	}
}

// dating returns the time of a transaction in milliseconds, or why it cannot begin. The journal is locked.
type dating func() (int64, error)

// nextTime is the dating of a change.
func (e *epoch) nextTime() (int64, error) {
	now := e.store.ledger.Now().UnixMilli()
	if back := e.pending.Time - now; back > 0 && back < smallStepBack.Milliseconds() {
		now = e.pending.Time
	}
	return now, e.mayBegin(now)
}

// lastTime is the dating of a commit's own rows. No reader sees those, so they do not begin a month.
func (e *epoch) lastTime() (int64, error) { return e.pending.Time, nil }

func (e *epoch) transact(ctx context.Context, kind journal.Room, date dating, change func(table.Tx) error) error {
	if l := e.store.local; l.unsaved() >= memory.Pick[int64](2*saveSoon, 2*saveSoon, saveNow) {
		if err := l.save(); err != nil {
			if err = fmt.Errorf("%w: %w", ErrUnsaved, err); e.store.cfg.Standby {
				e.end(err)
			}
			return err
		}
	}
	var refusal error
	wrote := false
	run := func(b *journal.Batch) { wrote, refusal = e.run(ctx, b, kind, date, change) }
	err := e.journal.Transact(ctx, run)
	for err == nil && errors.Is(refusal, prefixquota.ErrCounting) { // change has not been called yet
		err = e.journal.Transact(ctx, run)
	}
	switch {
	case err != nil:
		return refused(err)
	case !wrote && e.journal.Confirm(ctx) != nil: // a successor may have changed what it has read
		return refused(journal.ErrStalled)
	}
	return refusal
}

// refused turns an error of the journal into one of the table.
func refused(err error) error {
	switch {
	case errors.Is(err, logs.ErrFull):
		return table.ErrFull
	case errors.Is(err, journal.ErrStalled):
		return table.ErrUnavailable
	case errors.Is(err, journal.ErrClosed):
		return errRestarted
	}
	return err
}

var errRestarted = fmt.Errorf("%w: the gateway has stopped or restarted its journal", table.ErrUnavailable)

func (e *epoch) run(ctx context.Context, b *journal.Batch, kind journal.Room, date dating, change func(table.Tx) error) (wrote bool, err error) {
	internal := kind == journal.RoomForVital
	if e.ending.Load() && !internal {
		return false, errRestarted
	}
	at, err := date()
	if err != nil {
		return false, err
	}
	v, err := e.store.local.view(e.pending)
	if err != nil {
		return false, err
	}
	defer v.close()
	v.internal = internal
	limit, err := e.prefixes.Prepare(v, prefixquota.Heeded(ctx))
	if err != nil {
		return false, err
	}
	before := *v
	t := &tx{view: v, epoch: e, batch: b, transaction: transaction{number: e.pending.Number + 1, time: at}}
	if t.kind, t.room = kind, journal.RoomForRows; b.Room > kind {
		t.room = max(b.Room, journal.RoomForDeletions)
	}
	if err := change(t); err != nil || t.err != nil || len(t.changes) == 0 {
		return false, cmp.Or(t.err, err)
	}
	if t.saveMeters(table.HeedsQuota(ctx)); t.err != nil {
		return false, t.err
	}
	if t.room == journal.RoomForVital || t.room == journal.RoomForDeletions && t.growth >= 0 {
		if t.changesNothing(&before) { // it succeeds without its record
			return false, nil
		}
		return false, table.ErrFull
	}
	if err := e.prefixes.Record(&before, t, t.changedKeys, limit); err != nil {
		return false, err
	}
	e.scales.put.Add(max(t.growth, 0))
	e.begun.Store(t.number)
	t.layer.Number, t.layer.Time = t.number, max(t.time, t.layer.Time)
	e.pending, e.gathered = t.layer, append(e.gathered, t.changes...)
	t.author = table.AuthorOf(ctx)
	e.scratch = appendTransaction(e.scratch[:0], t.transaction)
	b.AddChanges(e.scratch)
	return true, nil
}

// changesNothing reports whether the transaction only deletes rows that a view from before it lacks.
func (t *tx) changesNothing(before *view) bool {
	return !slices.ContainsFunc(t.changes, func(c *change) bool {
		_, found, err := before.Get(c.Key)
		return !c.gone || found || err != nil
	})
}

// cut is the journal's Config.Cut.
func (e *epoch) cut(sealed uint32) func(journal.Position) {
	for _, c := range e.gathered {
		fillSealed(c.Chunks, sealed)
	}
	state, changes, local := e.pending, e.gathered, e.store.local
	e.gathered = nil
	return func(end journal.Position) {
		next := state.at(end)
		local.outline.add(local.durable.Load().At, next.mark, changes)
		if local.durable.Store(next); local.unsaved() >= saveSoon {
			signal(e.store.unsaved)
		}
	}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (t *tx) Number() uint64 { return t.number }

func (t *tx) Time() time.Time { return time.UnixMilli(t.time) }

func (t *tx) Scan(from []byte) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		t.owned = false
		t.scan(t.layer, from)(yield)
	}
}

func (t *tx) Put(r table.Row) {
	r.Chunks = slices.Clone(r.Chunks) // cut completes them
	for _, c := range r.Chunks {
		if !possible(c) || c.Log > t.batch.Log || c.Sealed == 0 && (c.Log != t.batch.Log || c.Record != t.batch.Offset) {
			t.err = cmp.Or(t.err, errors.New("a row names a chunk that is not of this transaction"))
		}
	}
	t.growth += weight(r)
	t.add(&change{Row: r})
}

func (t *tx) Delete(key []byte) { t.add(&change{Row: table.Row{Key: bytes.Clone(key)}, gone: true}) }

func (t *tx) add(c *change) {
	// The second limit counts the few bytes that frame each change.
	t.weight += weight(c.Row)
	if t.hidden(c.Key) || len(c.Key) > table.MaxKey || len(c.Value) > table.MaxValue || len(c.Chunks) > table.MaxChunks ||
		t.weight > table.MaxTransaction || t.weight+8*int64(len(t.changes)) > 2*table.MaxTransaction {
		t.err = cmp.Or(t.err, table.ErrTooLarge)
	}
	// A rewind compares chunks by their IDs, so their places may change.
	if !t.internal && t.kind != journal.RoomForCompaction && t.epoch.store.resting(c) {
		t.err = cmp.Or(t.err, errRewinding)
	}
	// Where room is short, the row that is replaced is worth a look-up.
	// The same holds for a heavy row, which would otherwise enlarge the reserve each time that it is saved.
	roomIsShort := !t.internal && (t.room == journal.RoomForDeletions || t.kind != journal.RoomForRows)
	if t.err == nil && (roomIsShort || weight(c.Row) >= heavyRow) {
		var old table.Row
		old, _, t.err = t.Get(c.Key)
		t.growth -= weight(old)
	}
	if t.err == nil {
		t.err = t.measure(c)
	}
	if t.err != nil {
		return
	}
	if !t.owned {
		t.layer, t.owned = t.layer.fork(t.saved), true
	}
	c.number, t.changes = t.number, append(t.changes, c)
	t.layer.add(c)
}

// Chunks implements table.Tx.
func (t *tx) Chunks(of table.Upload) []table.Chunk {
	u, ok := of.(*upload)
	if !ok || u.closed {
		t.err = cmp.Or(t.err, errors.New("the upload is closed, or of another store"))
		return nil
	}
	if u.epoch != nil && u.epoch != t.epoch && !u.outlivesEpoch() {
		t.err = cmp.Or(t.err, errRestarted)
	}
	return slices.Clone(u.placed())
}
