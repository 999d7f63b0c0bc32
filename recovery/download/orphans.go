package download

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/verify"
)

// This file looks at the segments that no verified entry introduces. They are junk, or of an interrupted run, unless
// an entry is lost. Then they may be its snapshot, which recovery/offline can read without it, and later snapshots need them.

// Orphans returns the real segments that a lost entry may have introduced. They are among Segments, and
// recovery/offline finds their snapshots only if they are fetched before it opens the vault.
func (c *Copy) Orphans() []ident.CID { return c.orphans }

// findOrphans is called when the ledger is complete.
func (c *Copy) findOrphans(ctx context.Context) error {
	unnamed := c.unnamed()
	if !c.mayLackEntry() {
		c.Unnamed = len(unnamed)
		return nil
	}
	err := forAll(ctx, slices.Collect(maps.Keys(unnamed)), func(ctx context.Context, id ident.CID) error {
		s, err := c.probe(ctx, unnamed[id])
		if s != nil {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.segments[id], c.orphans = s, append(c.orphans, id)
		}
		return err
	})
	c.Unnamed = len(unnamed) - len(c.orphans)
	return err
}

// unnamed returns the listed rows of the segments that are not among Segments.
func (c *Copy) unnamed() map[ident.CID][]layout.Object {
	all := map[ident.CID][]layout.Object{}
	for o := range c.of(c.Vault).versions {
		if o.Kind == layout.Shard && !o.Spare && c.segments[o.ID] == nil {
			all[o.ID] = append(all[o.ID], o)
		}
	}
	return all
}

// mayLackEntry reports whether an entry is listed and does not verify, or is absent below a later one.
func (c *Copy) mayLackEntry() bool {
	for o := range c.of(c.Vault).versions {
		if o.Kind != layout.Entry {
			continue
		}
		prev, verifies := c.prevs[o.ID]
		if _, hasPrev := c.prevs[prev]; !verifies || prev.Defined() && !hasPrev {
			return true
		}
	}
	return false
}

// probe verifies the beginning of a segment's rows, so that junk costs little traffic. It returns nil for junk.
func (c *Copy) probe(ctx context.Context, rows []layout.Object) (*segment, error) {
	last := slices.MaxFunc(rows, func(a, b layout.Object) int { return a.Number - b.Number })
	for _, o := range rows {
		for _, v := range c.of(c.Vault).versions[o] {
			ranges := func(offset, n int64) (io.ReadCloser, error) {
				return c.cfg.Store.Get(ctx, remote.Version{Name: o.Name(c.Vault), ID: v.id}, offset, n)
			}
			switch ok, err := verify.ShardPart(o.Key(c.Vault), v.size, ranges, 0); {
			case ok:
				return &segment{rows: last.Number + 1, fileSize: v.size}, nil
			case err != nil && !errors.Is(err, remote.ErrNotFound):
				return nil, fmt.Errorf("download from the copy: %w", err)
			}
		}
	}
	return nil, nil
}
