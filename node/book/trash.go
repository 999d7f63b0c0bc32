package book

import (
	"errors"

	"holdfast/store"
)

// This file holds what the book does when a shard goes into the trash, comes back,
// and is erased. The shelf is the truth and the book follows it: a crash between the
// two is put right when they are reconciled.

// Departure is the result for one shard of a batch. A shard that the book keeps has the zero value.
type Departure struct {
	Gone bool
	Err  error
}

// TrashReleased calls discard with those of the shards that are certified and on the shelf, and marks each
// as one in the trash if that succeeds. None of them can be entered or promised meanwhile.
func (b *Book) TrashReleased(keys []store.Key, discard func(keys []store.Key) []error) []Departure {
	mayLeave := func(r Record, known bool) bool { return known && r.Certified && !r.Trashed }
	return b.letGo(keys, mayLeave, discard, func(key store.Key, r Record) error { return b.SetTrashed(key, r.Size, true) })
}

// letGo calls remove once, with the shards whose records allow it, and then note for each that was removed.
func (b *Book) letGo(
	keys []store.Key, mayLeave func(r Record, known bool) bool, remove func([]store.Key) []error, note func(store.Key, Record) error,
) []Departure {
	b.letting.Lock()
	defer b.letting.Unlock()
	batch := store.NewBatch(keys)
	records := make([]Record, len(keys))
	leaves := make([]bool, len(keys))
	batch.Step(func(i int, key store.Key) error {
		r, known, err := b.leaving(key)
		records[i] = r
		leaves[i] = mayLeave(r, known)
		return err
	})
	batch.StepTogether(func(i int) bool { return leaves[i] }, remove)
	results := make([]Departure, len(keys))
	for i, err := range batch.Errs {
		results[i].Err = err
		if err == nil && leaves[i] {
			results[i] = Departure{Gone: true, Err: note(keys[i], records[i])}
		}
	}
	return results
}

// Recall calls back, and marks the shard as one on the shelf if that succeeds. Its
// tombstone, which it has if it was about to be erased, goes.
func (b *Book) Recall(d store.Discarded, back func() error) error {
	b.letting.Lock()
	defer b.letting.Unlock()
	if err := back(); err != nil {
		return err
	}
	return errors.Join(b.SetTrashed(d.Key, d.Bytes, false), b.removeTombstone(d.Key))
}

// EraseAll calls erase with those of the shards that are not on the shelf, and forgets each if that succeeds.
func (b *Book) EraseAll(keys []store.Key, erase func(keys []store.Key) []error) []Departure {
	mayLeave := func(r Record, known bool) bool { return !known || r.Trashed }
	return b.letGo(keys, mayLeave, erase, func(key store.Key, _ Record) error { return b.Forget(key) })
}

// Erase is EraseAll for one shard.
func (b *Book) Erase(key store.Key, erase func() error) (gone bool, err error) {
	result := b.EraseAll([]store.Key{key}, func([]store.Key) []error { return []error{erase()} })[0]
	return result.Gone, result.Err
}

// SetTrashed says where a shard is. One that the book does not know is entered as if it
// had just arrived.
func (b *Book) SetTrashed(key store.Key, size int64, in bool) error {
	return b.change(key, func(r Record, known bool) (Record, bool) {
		if !known {
			r = Record{Size: size, Until: b.foundUntil()}
		}
		r.Trashed = in
		return r, true
	})
}

// LockShards keeps shards from being entered, promised or removed until unlock is called, so that
// the caller can compare a record with the shelf and correct it.
func (b *Book) LockShards() (unlock func()) {
	b.letting.Lock()
	return b.letting.Unlock
}
