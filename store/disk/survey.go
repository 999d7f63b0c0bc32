package disk

import (
	"context"
	"errors"

	"holdfast/internal/ident"
	"holdfast/store"
)

// Survey compares the index with the names in the folders. Shards that have no file are reported
// as lost and forgotten. Files that the index lacks, as an old copy of it does, are entered. It
// opens only those, so that a million shards are a matter of seconds.
func (d *Disk) Survey(ctx context.Context) error {
	err := errors.Join(d.findLost(ctx), d.findUnknown(ctx, d.lookIfUnknown))
	if ctx.Err() == nil {
		d.surveyed.Store(true)
	}
	return err
}

// Surveyed reports whether a Survey has run to its end since the disk was opened.
func (d *Disk) Surveyed() bool { return d.surveyed.Load() }

// lookIfUnknown opens a shard only if the index lacks it.
func (d *Disk) lookIfUnknown(ctx context.Context, key store.Key) error {
	leave, err := d.enter(ctx)
	if err != nil {
		return err
	}
	known, err := d.index.get(key)
	leave()
	if err != nil || known != nil {
		return err
	}
	return d.look(ctx, key)
}

// findLost makes the index forget the shards that have no file.
func (d *Disk) findLost(ctx context.Context) error {
	var folder string
	var names map[string]bool
	for info, err := range d.List(ctx, ident.CID{}) {
		if err != nil {
			return err
		}
		if at := d.at.folder(info.Key); at != folder {
			if names, err = d.names(ctx, at); err != nil {
				return err
			}
			folder = at
		}
		if names[shardName(info.Key)] || d.exists(info.Key) {
			continue
		}
		if err := d.lost(ctx, info.Key); err != nil {
			return err
		}
	}
	return nil
}

// names returns what is in a folder.
func (d *Disk) names(ctx context.Context, folder string) (map[string]bool, error) {
	leave, err := d.enter(ctx)
	if err != nil {
		return nil, err
	}
	defer leave()
	names := map[string]bool{}
	err = eachName(folder, func(name string) error {
		names[name] = true
		return nil
	})
	return names, err
}

// lost finds out why a shard that the index knows has no file.
func (d *Disk) lost(ctx context.Context, key store.Key) error {
	leave, err := d.enter(ctx)
	if err != nil {
		return err
	}
	defer leave()
	if err := d.absent(key); !errors.Is(err, store.ErrNotFound) {
		return err
	}
	return nil
}
