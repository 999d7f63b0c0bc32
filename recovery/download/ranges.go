package download

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/recovery/offline"
	"holdfast/store"
)

// This file reads parts of segments from the copy, and decides when that is cheaper than their download.

// rangesOverhead is about what a segment's header, two outboards and the rounding to groups add to its ranges.
const rangesOverhead = 3 * store.GroupSize

// ranges is the disks.Distant of a Copy.
type ranges struct {
	copy      *Copy
	enabled   atomic.Bool
	isIgnored atomic.Bool // the server has answered a range with the whole object
	blocks    blocks

	// These use the context of Open, since a block that one reader fetches serves the others too.
	get func(o layout.Object, v remote.Version, offset int64, dst []byte) error
	end func(error)
}

// SPEC: A range is waited for as long as its whole shard would be.
func (r *ranges) open(ctx context.Context, c *Copy) {
	r.copy = c
	r.get = func(o layout.Object, v remote.Version, offset int64, dst []byte) error {
		return c.line.read(remote.OnlyRanges(c.hurriedIfSpared(ctx, c.Vault, o, v.Size)), v, offset, int64(len(dst)), dst)
	}
	r.end = func(err error) { c.endOn(ctx, fmt.Errorf("download from the copy: %w", err)) }
}

// UseRanges makes readers take ranges of the segments that are not downloaded. Ranges are not kept in the folder.
func (c *Copy) UseRanges() { c.ranges.enabled.Store(!c.IsInPlace()) }

// Plan returns the segments to Fetch for a restore, and about what it reads of the others in ranges.
//
// SPEC: A segment is downloaded whole if half of it is needed.
func (c *Copy) Plan(needs *offline.Needs) (whole []ident.CID, inRanges Cost) {
	for _, id := range needs.Segments() {
		if !c.ranges.ByRanges(id) {
			whole = append(whole, id)
			continue
		}
		s := c.segments[id]
		size := int64(s.rows) * s.fileSize
		part := min(size, needs.In(id)+rangesOverhead+2*store.OutboardSize(s.fileSize))
		if part < size/2 {
			inRanges.Files, inRanges.Bytes = inRanges.Files+1, inRanges.Bytes+part
		} else {
			whole = append(whole, id)
		}
	}
	return whole, inRanges
}

// ByRanges implements disks.Distant.
func (r *ranges) ByRanges(id ident.CID) bool {
	if !r.enabled.Load() || r.isIgnored.Load() {
		return false
	}
	s := r.copy.segments[id]
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.fetched && len(r.copy.lacking(id)) > 0
}

// ReadRange implements disks.Distant.
func (r *ranges) ReadRange(id ident.CID, d erasure.Descriptor, row int, off int64, dst []byte) bool {
	c, o := r.copy, layout.Object{Kind: layout.Shard, ID: id, Number: row}
	v, found := c.of(c.Vault).oldestOfSize(o, c.segments[id].fileSize)
	if !found {
		return false
	}
	err := shardFile{r, o, v.named(o.Name(c.Vault)), d.RowSize()}.readVerified(d.Shards[row], off, dst)
	switch {
	case errors.Is(err, remote.ErrNoRanges):
		r.isIgnored.Store(true)
	case isOfCopy(err):
		r.end(err)
	}
	return err == nil
}

// shardFile is a version of a shard in the copy.
type shardFile struct {
	ranges  *ranges
	object  layout.Object
	version remote.Version
	row     int64 // the length of its payload
}

// readVerified fills dst with the payload from an offset on. The file's header is not needed.
//
// SPEC: Every range is verified against the shard's hash in the ledger before it is used.
func (f shardFile) readVerified(root ident.CID, off int64, dst []byte) error {
	outboard, err := f.read(f.row, store.OutboardSize(f.row))
	if err != nil {
		return err
	}
	from := off - off%store.GroupSize
	groups, err := f.read(from, min(f.row, store.Groups(off+int64(len(dst)))*store.GroupSize)-from)
	if err != nil {
		return err
	}
	p, err := store.NewPayload(shifted{groups, from}, f.row, outboard, root)
	if err != nil {
		return err
	}
	if err := p.WriteGroups(io.Discard, off, int64(len(dst))); err != nil {
		return err
	}
	copy(dst, groups[off-from:])
	return nil
}

// read returns n bytes from an offset, which counts from the start of the payload.
func (f shardFile) read(off, n int64) ([]byte, error) {
	length := f.row + store.OutboardSize(f.row)
	get := func(off int64, dst []byte) error {
		return f.ranges.get(f.object, f.version, f.version.Size-length+off, dst)
	}
	return f.ranges.blocks.read(blockFile{f.version, length, get}, off, n)
}

// shifted is the bytes of a payload from an offset on.
type shifted struct {
	bytes []byte
	from  int64
}

func (s shifted) ReadAt(p []byte, off int64) (int, error) {
	return bytes.NewReader(s.bytes).ReadAt(p, off-s.from)
}
