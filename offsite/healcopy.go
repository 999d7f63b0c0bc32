package offsite

import (
	"context"
	"fmt"
	"path"
	"slices"
	"sync"

	"holdfast/erasure/parity"
	"holdfast/internal/ident"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/verify"
	"holdfast/store/disk"
)

// copiedRows reads rows from a copy. It goes by a listing and not by the inventory, which may have been lost with the vault's shards.
type copiedRows struct {
	store remote.Store
	vault ident.CID

	versions map[layout.Object][]remote.Version // of the segments that were listed last; oldest first

	mu     sync.Mutex
	failed []layout.Object // rows of which no version is right
}

// list finds the versions of the rows of some described segments, and of their parity. Those of another length cannot be right.
func (c *copiedRows) list(ctx context.Context, some []placedSegment) error {
	sizes, folders := map[ident.CID]int64{}, map[string]bool{}
	for _, s := range some {
		sizes[s.CID] = verify.ShardSize(s.encoded, s.descriptor)
		first := layout.Object{Kind: layout.Shard, ID: s.CID}
		folders[path.Dir(first.Name(c.vault))+"/"], folders[path.Dir(first.AsSpare().Name(c.vault))+"/"] = true, true
	}
	c.versions = map[layout.Object][]remote.Version{}
	for folder := range folders {
		for v, err := range c.store.List(ctx, folder) {
			if err != nil {
				return fmt.Errorf("list the copy: %w", err)
			}
			_, o, ok := layout.Parse(v.Name)
			fits := v.Size == sizes[o.ID] || o.Spare && v.Size <= parity.Limit(sizes[o.ID])
			if ok && !v.Marker && v.Size > 0 && fits {
				all := append(c.versions[o], v)
				slices.SortStableFunc(all, func(a, b remote.Version) int { return a.Uploaded.Compare(b.Uploaded) })
				c.versions[o] = all[:min(len(all), maxOthers)]
			}
		}
	}
	return nil
}

// fill adds verified rows of a listed segment until there are k, or the copy has no more.
func (c *copiedRows) fill(ctx context.Context, s placedSegment, rows [][]byte) (err error) {
	lacking := s.Code.K
	for _, content := range rows {
		if content != nil {
			lacking--
		}
	}
	for row := 0; row < len(rows) && lacking > 0; row++ {
		if rows[row] != nil {
			continue
		}
		if rows[row], err = c.read(ctx, s, row); err != nil {
			return fmt.Errorf("read the copy: %w", err)
		}
		if rows[row] != nil {
			lacking--
		}
	}
	return nil
}

// read returns nil if the copy lacks a row. Only the payload counts, so damage elsewhere in the file costs nothing.
func (c *copiedRows) read(ctx context.Context, s placedSegment, row int) ([]byte, error) {
	o := layout.Object{Kind: layout.Shard, ID: s.CID, Number: row}
	var oldest []byte
	for i, v := range c.versions[o] {
		file, err := readFile(ctx, remote.PastBadBlocks(c.store, nil), v, v.Size)
		if payload := s.rowIn(file, row); err != nil || payload != nil {
			return payload, err
		}
		if i == 0 {
			oldest = file
		}
	}
	c.mu.Lock()
	c.failed = append(c.failed, o)
	c.mu.Unlock()
	for _, v := range c.versions[o.AsSpare()] {
		spare, err := readFile(ctx, c.store, v, v.Size)
		if payload := s.rowIn(parity.Mend(oldest, spare), row); err != nil || payload != nil {
			return payload, err
		}
	}
	return nil, nil
}

// rowIn returns the payload of a shard file; nil if it is not the row.
func (s placedSegment) rowIn(file []byte, row int) []byte {
	start := disk.PayloadOffset(s.encoded)
	if end := start + s.RowSize; int64(len(file)) >= end && s.isRow(row, file[start:end]) {
		return file[start:end]
	}
	return nil
}
