package book

import (
	"errors"

	"holdfast/store"
)

// This file holds what the book does when a shard goes into the trash, comes back,
// and is erased. The shelf is the truth and the book follows it: a crash between the
// two is put right when they are reconciled.

// TrashReleased calls discard, and marks the shard as one in the trash if that succeeds,
// unless the shard is no certified one. Nobody can be promised it meanwhile.
func (b *Book) TrashReleased(key store.Key, discard func() error) (gone bool, err error) {
	b.letting.Lock()
	defer b.letting.Unlock()
	r, known, err := b.leaving(key)
	if err != nil || !known || r.Trashed || !r.Certified {
		return false, err
	}
	if err := discard(); err != nil {
		return false, err
	}
	return true, b.SetTrashed(key, r.Size, true)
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

// Erase calls erase, and forgets the shard if that succeeds, unless it is on the shelf.
func (b *Book) Erase(key store.Key, erase func() error) (gone bool, err error) {
	b.letting.Lock()
	defer b.letting.Unlock()
	r, known, err := b.leaving(key)
	if err != nil || known && !r.Trashed {
		return false, err
	}
	if err := erase(); err != nil {
		return false, err
	}
	return true, b.Forget(key)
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
