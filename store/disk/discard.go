package disk

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"holdfast/store"
)

// This file holds how shards go into the trash and are erased. A batch changes all its names before it
// flushes any folder, so that a journaling file system commits once for each phase.
//
// SPEC: At every power cut, each deleted shard has a durable name on the shelf or in the trash until its tombstone is durable.

// Discard implements store.Trash.
func (d *Disk) Discard(ctx context.Context, key store.Key, why store.Reason) error {
	return d.DiscardAll(ctx, []store.Key{key}, why)[0]
}

// DiscardAll implements store.Trash.
func (d *Disk) DiscardAll(ctx context.Context, keys []store.Key, why store.Reason) []error {
	if !why.Valid() {
		return nameFailures("discard", keys, store.NewBatch(keys).Fail(errors.New("no reason")))
	}
	return nameFailures("discard", keys, d.insideAll(ctx, keys, func(b store.Batch) {
		failed := d.folders.ensureAll(foldersOf(b, d.at.bin))
		b.Step(func(_ int, key store.Key) error { return failed[d.at.bin(key)] })
		d.moveOut(b, why)
		for i, key := range keys {
			if errors.Is(b.Errs[i], errNoFile) {
				b.Errs[i] = d.absent(key) // takes the key's lock
			}
		}
	}))
}

// errNoFile says that a shard has no file on the shelf. Only absent knows what that means.
var errNoFile = errors.New("no file")

// moveOut moves the files of shards to the trash. It holds their locks through all phases, so a put or
// a recall never finds a shard halfway.
func (d *Disk) moveOut(b store.Batch, why store.Reason) {
	defer d.locks.LockAll(b.Keys)()
	moves := make([]move, len(b.Keys))
	sizes := make([]int64, len(b.Keys))
	b.Step(func(i int, key store.Key) error {
		fi, err := os.Lstat(d.at.shard(key))
		if errors.Is(err, fs.ErrNotExist) {
			return errNoFile
		}
		if err != nil {
			return err
		}
		sizes[i] = fi.Size()
		// A move that failed may have left a name there.
		if err := d.emptyBin(key); err != nil {
			return err
		}
		moves[i], err = d.beginMove(d.at.shard(key), d.at.discarded(key, why))
		return err
	})
	unflushed := d.folders.syncAll(foldersOf(b, d.at.bin))
	b.Step(func(i int, key store.Key) error {
		hint, err := d.endMove(moves[i], unflushed[d.at.bin(key)])
		if err != nil {
			return err
		}
		d.uncount(key, hint)
		d.space.trash(sizes[i])
		return nil
	})
	d.syncStep(b, d.at.folder)
}

// Erase implements store.Trash.
func (d *Disk) Erase(ctx context.Context, key store.Key) error {
	return d.EraseAll(ctx, []store.Key{key})[0]
}

// EraseAll implements store.Trash.
func (d *Disk) EraseAll(ctx context.Context, keys []store.Key) []error {
	return nameFailures("erase", keys, d.insideAll(ctx, keys, func(b store.Batch) {
		defer d.locks.LockAll(keys)()
		b.Step(func(_ int, key store.Key) error {
			if _, err := d.discarded(key); err != nil {
				return err
			}
			_, err := d.removeDiscarded(key)
			return err
		})
		d.syncStep(b, d.at.bin)
	}))
}

// syncStep flushes a folder of each shard. A flush that fails is the failure of all shards in that folder.
func (d *Disk) syncStep(b store.Batch, folder func(store.Key) string) {
	failed := d.folders.syncAll(foldersOf(b, folder))
	b.Step(func(_ int, key store.Key) error { return failed[folder(key)] })
}

// foldersOf returns a folder for each shard that has not failed.
func foldersOf(b store.Batch, folder func(store.Key) string) (paths []string) {
	for i, key := range b.Keys {
		if b.Errs[i] == nil {
			paths = append(paths, folder(key))
		}
	}
	return paths
}

// nameFailures adds the operation and the shard to each error.
func nameFailures(verb string, keys []store.Key, errs []error) []error {
	for i, err := range errs {
		if err != nil {
			errs[i] = fmt.Errorf("%s shard %v: %w", verb, keys[i], err)
		}
	}
	return errs
}
