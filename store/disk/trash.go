package disk

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/store"
)

// Discarded implements store.Trash.
func (d *Disk) Discarded(ctx context.Context, key store.Key) (found store.Discarded, err error) {
	err = d.inside(ctx, key, func() error {
		found, err = d.discarded(key)
		return err
	})
	if err != nil {
		return store.Discarded{}, fmt.Errorf("look for shard %v in the trash: %w", key, err)
	}
	return found, nil
}

// Recall implements store.Trash.
func (d *Disk) Recall(ctx context.Context, key store.Key) error {
	if err := d.inside(ctx, key, func() error { return d.recall(key) }); err != nil {
		return fmt.Errorf("recall shard %v: %w", key, err)
	}
	return nil
}

// Discards implements store.Trash.
func (d *Disk) Discards(ctx context.Context, vault ident.CID) iter.Seq2[store.Discarded, error] {
	return func(yield func(store.Discarded, error) bool) {
		enough := errors.New("enough")
		err := d.Check(ctx)
		if err == nil {
			err = d.walkTrash(ctx, vault, func(found store.Discarded) error {
				if !yield(found, nil) {
					return enough
				}
				return nil
			})
		}
		if err == nil {
			err = d.Check(ctx) // an empty folder is no empty trash if the volume is gone
		}
		if err != nil && !errors.Is(err, enough) {
			yield(store.Discarded{}, fmt.Errorf("list trash: %w", err))
		}
	}
}

// inside runs a short operation on a shard that may exist.
func (d *Disk) inside(ctx context.Context, key store.Key, f func() error) error {
	return d.insideAll(ctx, []store.Key{key}, func(b store.Batch) {
		b.Step(func(int, store.Key) error { return f() })
	})[0]
}

// insideAll runs a short operation on shards that may exist, and returns a result for each.
func (d *Disk) insideAll(ctx context.Context, keys []store.Key, f func(b store.Batch)) []error {
	b := store.NewBatch(keys)
	leave, err := d.enter(ctx)
	if err != nil {
		return b.Fail(err)
	}
	defer leave()
	b.Step(func(i int, key store.Key) error {
		// The steps of a repeated key would undo those of its first mention.
		if !key.Valid() || slices.Contains(keys[:i], key) {
			return store.ErrNotFound
		}
		return nil
	})
	if err := d.relieve(); err != nil {
		return b.Fail(err)
	}
	f(b)
	for i, err := range b.Errs {
		b.Errs[i] = d.explain(err)
	}
	return b.Errs
}

func (d *Disk) recall(key store.Key) error {
	if err := d.folders.ensure(d.at.folder(key)); err != nil {
		return err
	}
	defer d.locks.Lock(key)()
	found, err := d.discarded(key)
	if err != nil {
		return err
	}
	// The copy in the trash gives way only to one that was seen: trouble is no second copy.
	switch there, err := d.headerAt(d.at.shard(key), key); {
	case err == nil:
		return errors.Join(d.note(there), d.emptyBin(key))
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	// Read before it is moved: on the shelf no list would show what the index cannot be told of.
	from := d.at.discarded(key, found.Reason)
	h, damage := d.headerAt(from, key)
	if damage != nil && !errors.Is(damage, store.ErrCorrupt) {
		return damage
	}
	m, err := d.beginMove(from, d.at.shard(key))
	if err != nil {
		return err
	}
	hint, err := d.endMove(m, d.folders.sync(d.at.folder(key)))
	if err != nil {
		return err
	}
	d.space.trash(-found.Bytes)
	if damage == nil {
		d.count(h, hint)
	} else {
		d.uncount(key, hint) // left for its first reader, who puts it into quarantine
	}
	return d.folders.sync(filepath.Dir(from))
}

// headerAt reads and checks the header of a shard's file.
func (d *Disk) headerAt(path string, key store.Key) (header, error) {
	s, err := d.openFile(path, key)
	if s == nil {
		return header{}, err
	}
	return s.head, errors.Join(err, s.Close())
}

// leaveTrash takes a shard that is in its place out of the trash. The caller holds
// the key's lock.
func (d *Disk) leaveTrash(key store.Key) error {
	if d.space.usage().Trashed == 0 {
		return nil
	}
	return d.emptyBin(key)
}

// emptyBin durably removes whatever the trash has of a shard. The caller holds the key's lock.
func (d *Disk) emptyBin(key store.Key) error {
	removed, err := d.removeDiscarded(key)
	if err != nil || !removed {
		return err
	}
	return d.folders.sync(d.at.bin(key))
}

// removeDiscarded is emptyBin without the flush. It reports whether the trash had anything.
func (d *Disk) removeDiscarded(key store.Key) (removed bool, err error) {
	there, _ := os.Lstat(d.at.shard(key)) // nil if there is none
	err = d.eachDiscarded(key, func(found store.Discarded, fi fs.FileInfo) error {
		if err := d.files.remove(d.at.discarded(key, found.Reason)); err != nil {
			return err
		}
		removed = true
		if there == nil || !os.SameFile(there, fi) {
			d.space.trash(-found.Bytes) // a second name of the same file was never counted
		}
		return nil
	})
	return removed, err
}

// discarded returns what the trash says of a shard.
func (d *Disk) discarded(key store.Key) (found store.Discarded, err error) {
	err = d.eachDiscarded(key, func(f store.Discarded, _ fs.FileInfo) error {
		found = f
		return nil
	})
	if err == nil && found.Key != key {
		err = store.ErrNotFound
		if paused := d.volume.check(); paused != nil {
			err = paused
		}
	}
	return found, err
}

// isDiscarded reports whether a shard is in the trash, as far as that can be seen.
func (d *Disk) isDiscarded(key store.Key) bool {
	_, err := d.discarded(key)
	return err == nil
}

func (d *Disk) eachDiscarded(key store.Key, f func(store.Discarded, fs.FileInfo) error) error {
	return eachName(d.at.bin(key), func(name string) error {
		if !strings.HasPrefix(name, shardName(key)+".") {
			return nil
		}
		return d.inBin(key.Vault, d.at.bin(key), name, f)
	})
}

// walkTrash calls f for every file that has the name of a discarded shard where that
// shard belongs, of one vault or of all for the zero CID.
func (d *Disk) walkTrash(ctx context.Context, vault ident.CID, f func(store.Discarded) error) error {
	of := func(vault ident.CID) error {
		return eachFile(ctx, d.at.trash(), vault, func(folder, name string) error {
			return d.inBin(vault, folder, name, func(found store.Discarded, _ fs.FileInfo) error { return f(found) })
		})
	}
	if vault.Defined() {
		return of(vault)
	}
	return eachVault(ctx, d.at.trash(), of)
}

// inBin calls f if a name in the trash is that of a shard.
func (d *Disk) inBin(vault ident.CID, folder, name string, f func(store.Discarded, fs.FileInfo) error) error {
	key, why, ok := parseDiscarded(vault, name)
	if !ok || d.at.bin(key) != folder {
		return nil
	}
	fi, err := os.Lstat(filepath.Join(folder, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // gone since it was listed
	}
	if err != nil {
		return err
	}
	return f(store.Discarded{Key: key, Reason: why, Bytes: fi.Size()}, fi)
}
