package ipfs

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/ipfs/go-cid"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/gateway/ipfs/dag"
)

// How long a block stays after it was last offered or needed.
const (
	MinKeep     = 24 * time.Hour
	DefaultKeep = 7 * MinKeep
)

// Collect removes the rows of blocks that have been neither offered, nor part of a pinned or published root,
// for a time of at least MinKeep. It may run beside everything else. It stops if it cannot follow such a root.
func Collect(ctx context.Context, s table.Store, now time.Time, keep time.Duration) (removed Size, err error) {
	ctx = table.WithCaching(ctx, table.Uncached)
	c := &collector{store: s, before: now.Add(-max(keep, MinKeep)), needed: dag.Set{}, seen: dag.Set{}, salvaged: dag.Set{}}
	if err := c.mark(ctx); err != nil {
		return removed, err
	}
	// An expired root goes before its blocks, so that no root which mark follows can lack one.
	for _, prefix := range []string{releasedRows, publicRows, blockRows} {
		if err := c.sweep(ctx, prefix); err != nil {
			return c.removed, err
		}
	}
	return c.removed, nil
}

type collector struct {
	store        table.Store
	before       time.Time
	rooted       string  // the counter before the last mark
	needed, seen dag.Set // keys of objects, and CIDs
	salvaged     dag.Set // CIDs below released roots; not all their links may have been followed
	removed      Size
}

// mark adds the blocks of all roots to those that are needed.
func (c *collector) mark(ctx context.Context) (err error) {
	if c.rooted, err = counter(ctx, c.store, rootedRow); err != nil {
		return err
	}
	// A root that loses its pin or mark meanwhile is among the released ones, which come last.
	for _, prefix := range []string{pinRows, publishedRows, releasedRows} {
		for o, err := range roots.Objects(ctx, c.store, prefix) {
			if err == nil {
				err = c.follow(ctx, prefix, o)
			}
			if err != nil {
				return fmt.Errorf("find the blocks that are needed: %w", err)
			}
		}
	}
	return nil
}

func (c *collector) follow(ctx context.Context, prefix string, o *bucket.Object) (err error) {
	var root cid.Cid
	switch {
	case prefix == pinRows:
		p, err := decodePin(o)
		if err != nil || p.Status != Pinned {
			return err
		}
		root = p.Root
	case prefix == releasedRows && o.Modified.Before(c.before):
		return nil
	default:
		if root, err = dag.Parse(strings.TrimPrefix(o.Key, prefix)); err != nil {
			return err
		}
		c.needed.Add(o.Key)
	}
	w := dag.Walker{Source: Blocks(c.store), Seen: c.seen, LinksOnly: true}
	if prefix == releasedRows { // no longer kept, so its damage need not stop the collection
		w.Source = &salvager{Source: w.Source, isLost: func(err error) bool { return errors.Is(err, table.ErrLost) }}
		w.Seen = c.salvaged
	}
	err = w.Walk(ctx, func(b dag.Block) error {
		c.needed.Add(blockKey(b.CID))
		return nil
	}, root)
	if errors.Is(err, table.ErrLost) {
		return fmt.Errorf("root %s must be unpinned and unpublished, or stored again with holdfast import car FILE --repair: %w", root, err)
	} else if err != nil {
		return fmt.Errorf("root %s: %w", root, err)
	}
	return nil
}

func (c *collector) unused(o *bucket.Object) bool {
	key := o.Key
	if strings.HasPrefix(key, publicRows) {
		key = publishedKey(key)
	}
	return o.Modified.Before(c.before) && !c.needed.Has(key)
}

func (c *collector) sweep(ctx context.Context, prefix string) error {
	var keys []string
	for o, err := range roots.Objects(ctx, c.store, prefix) {
		if err == nil && c.unused(o) {
			if keys = append(keys, o.Key); len(keys) == batchRows {
				keys, err = nil, c.remove(ctx, keys)
			}
		}
		if err != nil {
			return err
		}
	}
	return c.remove(ctx, keys)
}

// remove judges each object again in the transaction that removes it.
func (c *collector) remove(ctx context.Context, keys []string) error {
	for len(keys) > 0 {
		removed := c.removed
		err := update(table.MakingRoom(ctx), c.store, func(e editor) error {
			if err := e.exclude(rootedRow, c.rooted, sweptRow); err != nil {
				return err
			}
			for _, key := range keys {
				o, err := find(e.Bucket, key)
				if o != nil && c.unused(o) {
					if err = e.remove(key); strings.HasPrefix(key, blockRows) {
						removed.add(dag.Block{Size: o.Size})
					}
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
		if err == nil {
			c.removed, keys = removed, nil
		} else if errors.Is(err, errRaced) {
			err = c.mark(ctx)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
