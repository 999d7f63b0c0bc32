package download

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"holdfast/erasure/parity"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/offsite/layout"
	"holdfast/offsite/verify"
	"holdfast/vault/local"
)

// segment is one that a verified entry introduces, or an orphan.
type segment struct {
	rows     int   // k: the copy has only the data rows
	fileSize int64 // of each of their shard files

	mu      sync.Mutex // held while it is fetched
	fetched bool
}

func newSegment(s ledger.Segment) *segment {
	return &segment{rows: int(s.Descriptor.K), fileSize: verify.ShardSize(s.Encoded, s.Descriptor)}
}

// Segments returns all that verified entries introduce, and the Orphans. It is empty for a copy that is read in place.
func (c *Copy) Segments() []ident.CID {
	return slices.SortedFunc(maps.Keys(c.segments), ident.CID.Compare)
}

// Lists reports whether the copy still has a version of a segment's first row.
func (c *Copy) Lists(segment ident.CID) bool {
	return len(c.of(c.Vault).versions[layout.Object{Kind: layout.Shard, ID: segment}]) > 0
}

// Awaits reports whether a segment is still to be fetched, and the copy lists all of its rows with their right lengths.
func (c *Copy) Awaits(id ident.CID) bool {
	s := c.segments[id]
	if s == nil {
		return false
	}
	for row := range s.rows {
		if _, found := c.of(c.Vault).oldestOfSize(layout.Object{Kind: layout.Shard, ID: id, Number: row}, s.fileSize); !found {
			return false
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.fetched
}

// lacking returns the rows of a segment that the copy may have, and the folder does not.
func (c *Copy) lacking(id ident.CID) (rows []layout.Object) {
	s := c.segments[id]
	for row := 0; s != nil && row < s.rows; row++ {
		o := layout.Object{Kind: layout.Shard, ID: id, Number: row}
		if c.of(c.Vault).lists(o) && !c.has(c.Vault, o) {
			rows = append(rows, o)
		}
	}
	return rows
}

// CostOf returns what Fetch would download.
func (c *Copy) CostOf(segments []ident.CID) (cost Cost) {
	for _, id := range segments {
		for range c.lacking(id) {
			cost.Files, cost.Bytes = cost.Files+1, cost.Bytes+c.segments[id].fileSize
		}
	}
	return cost
}

// SizeWithout returns the bytes of the copy's segments without redundancy, whether or not they are downloaded.
// LeaveOut may be nil. A copy that is read in place has no verified segments, so its files count.
func (c *Copy) SizeWithout(leaveOut func(segment ident.CID) bool) (bytes int64) {
	counts := func(id ident.CID) bool { return leaveOut == nil || !leaveOut(id) }
	for id, s := range c.segments {
		if counts(id) {
			bytes += int64(s.rows) * s.fileSize
		}
	}
	if !c.IsInPlace() {
		return bytes
	}
	for o, versions := range c.of(c.Vault).versions {
		if o.Kind == layout.Shard && !o.Spare && len(versions) > 0 && counts(o.ID) {
			bytes += versions[0].size
		}
	}
	return bytes
}

// Fetch downloads some segments. What the copy lacks is no error here: a reader finds it lost.
func (c *Copy) Fetch(ctx context.Context, segments []ident.CID) error {
	return forAll(ctx, segments, c.fetch)
}

func (c *Copy) fetch(ctx context.Context, id ident.CID) error {
	s := c.segments[id]
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fetched {
		return nil
	}
	err := forAll(ctx, c.lacking(id), func(ctx context.Context, o layout.Object) error { return c.takeShard(ctx, o, s.fileSize) })
	s.fetched = err == nil
	return err
}

// takeShard downloads no version of another length, unless it is the oldest and may be cut short. If none verifies,
// the oldest goes into the volume's trash. Readers take what is intact in it, and a later run tries again.
func (c *Copy) takeShard(ctx context.Context, o layout.Object, size int64) error {
	name, taken := o.Name(c.Vault), false
	for i, v := range c.of(c.Vault).versions[o] {
		if mayBeCut := i == 0 && v.size > 0 && v.size < size; v.size != size && !mayBeCut {
			continue
		}
		err := c.line.with(c.hurriedIfSpared(ctx, c.Vault, o, size), name, v, func(content []byte) error {
			switch taken = verify.Shard(o.Key(c.Vault), content); {
			case taken:
				return write(c.path(name), content)
			case i == 0:
				return write(c.inTrash(o), content)
			}
			return nil
		})
		if err != nil || taken {
			return err
		}
	}
	return c.mendShard(ctx, o, size)
}

// mendShard tries each version of a shard's parity on what is in the trash, which may be nothing.
func (c *Copy) mendShard(ctx context.Context, o layout.Object, size int64) error {
	taken := false
	for _, v := range c.of(c.Vault).versions[o.AsSpare()] {
		if v.size > parity.Limit(size) {
			continue
		}
		err := c.line.with(ctx, o.AsSpare().Name(c.Vault), v, func(content []byte) error {
			damaged, _ := local.ReadLimited(c.inTrash(o), size)
			mended := parity.Mend(damaged, content)
			if taken = verify.Shard(o.Key(c.Vault), mended); !taken {
				return nil
			}
			return write(c.path(o.Name(c.Vault)), mended)
		})
		if err != nil || taken {
			return err
		}
	}
	return nil
}

func (c *Copy) inTrash(o layout.Object) string {
	_, belowShards, _ := strings.Cut(o.Name(c.Vault), "/")
	return c.path(trashFolder + belowShards)
}
