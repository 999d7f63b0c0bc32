package bucketloss

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/wire"
	"holdfast/snapshot/loss"
)

const (
	// trackerPrefix, with a bucket's name, is the key of the row that has its tracker.
	trackerPrefix = "t"

	// A bucket that keeps changing is saved after pauses that double up to this, for each 100 KiB of its row.
	longestUnsaved = 10 * time.Minute
	savedTogether  = 2 << 20 // bytes in one transaction
)

// record is what is saved of a bucket.
type record struct {
	Tracker    loss.Tracker `cbor:"tracker"`
	Rules      [16]byte     `cbor:"rules,omitzero"`        // a hash of its lifecycle rules; zero without any
	RulesSince int64        `cbor:"rules_since,omitempty"` // the time of the last look without these
	Log        logCensus    `cbor:"log,omitzero"`          // in place of the others, for a database's log
}

func (w *Watch) isLoaded() bool { return w.buckets != nil && w.takeovers == w.store.Takeovers() }

// load reads the book and the trackers, once. A tracker that cannot be read begins anew.
func (w *Watch) load(ctx context.Context) error {
	takeovers := w.store.Takeovers()
	if w.isLoaded() {
		return nil
	}
	v, buckets := tablestore.Paged(ctx, w.store), map[string]*tracked{}
	row, _, err := v.Get([]byte(tablestore.NoticeKey))
	if err != nil {
		return err
	}
	if w.book, err = loss.ParseBook(row.Value); err != nil {
		return err
	}
	for row, err := range v.Scan([]byte(trackerPrefix)) {
		if err != nil {
			return err
		}
		name, ok := bytes.CutPrefix(row.Key, []byte(trackerPrefix))
		if !ok {
			break
		}
		if b := (&tracked{}); wire.Decode(row.Value, &b.record) == nil {
			buckets[string(name)] = b
		}
	}
	w.buckets, w.seen = buckets, tablestore.Version{}
	w.stored = row.Value
	w.takeovers = takeovers
	return nil
}

// save writes the book, and then the trackers that are due. So a crash can repeat a loss, and never drops one.
func (w *Watch) save(ctx context.Context, all bool) error {
	if err := w.saveBook(ctx); err != nil {
		return err
	}
	due := slices.DeleteFunc(slices.Sorted(maps.Keys(w.buckets)), func(name string) bool {
		b := w.buckets[name]
		return !b.unsaved || !all && w.ledger.Now().Sub(b.saved).Abs() < b.rest
	})
	return w.saveTrackers(ctx, w.store.Update, due...)
}

// saveBook may use the reserve: a full vault needs it to know what to keep.
func (w *Watch) saveBook(ctx context.Context) error {
	book := w.book.Encode()
	if bytes.Equal(book, w.stored) {
		return nil
	}
	err := w.store.UpdateVital(ctx, func(tx table.Tx) error { set(tx, tablestore.NoticeKey, book); return nil })
	if err == nil {
		w.stored = book
	}
	return err
}

// updater is one of a store's ways to run a transaction.
type updater func(context.Context, func(table.Tx) error) error

func (w *Watch) saveTrackers(ctx context.Context, update updater, names ...string) error {
	for len(names) > 0 {
		rows := map[string][]byte{}
		for size := 0; len(names) > 0 && size < savedTogether; names = names[1:] {
			rows[names[0]] = w.buckets[names[0]].encode()
			size += len(rows[names[0]]) + 1<<10
		}
		err := update(ctx, func(tx table.Tx) error {
			for name, value := range rows {
				set(tx, trackerPrefix+name, value)
			}
			return nil
		})
		if err != nil {
			return err
		}
		for name, value := range rows {
			w.noteSaved(name, longestUnsaved*time.Duration(1+len(value)/(100<<10)))
		}
	}
	return nil
}

func (b *tracked) encode() []byte {
	if b.gone {
		return nil
	}
	b.Tracker.Pack()
	return wire.MustEncode(b.record)
}

func (w *Watch) noteSaved(name string, longest time.Duration) {
	b := w.buckets[name]
	if w.ledger.Now().Sub(b.saved).Abs() > 2*longest {
		b.rest = 0
	}
	b.unsaved, b.saved, b.rest = false, w.ledger.Now(), min(max(2*b.rest, time.Second/4), longest)
	if b.gone && !b.resting {
		delete(w.buckets, name)
	}
}

// set puts a row, or deletes it if it has no value.
func set(tx table.Tx, key string, value []byte) {
	if len(value) == 0 {
		tx.Delete([]byte(key))
	} else {
		tx.Put(table.Row{Key: []byte(key), Value: value})
	}
}
