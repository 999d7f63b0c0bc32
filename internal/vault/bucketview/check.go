package bucketview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"holdfast/internal/bucket/table"
	"holdfast/internal/ident"
	"holdfast/internal/vault/buckettree"
	"holdfast/vault/history"
	"holdfast/vault/object"
	"holdfast/vault/segments"
)

// checkPage is about how many rows and chunks are checked at a time.
const checkPage = 1 << 16

// Checked is what a check of the table has found.
type Checked struct {
	Chunks  int64            // of all versions, parts and uploads
	Missing int64            // that the newest commit does not keep, or that do not verify
	Unread  map[uint64]error // the logs that are out of reach
}

// Check looks up every chunk that a row names, and reads a share of them, from 0 to 1.
func (t *Table) Check(ctx context.Context, share float64) (Checked, error) {
	c := Checked{Unread: map[uint64]error{}}
	referred, err := t.referred(ctx)
	if err != nil {
		return c, err
	}
	kept := map[uint64]bool{}
	for from := []byte{1}; from != nil; {
		var chunks []table.Chunk
		if chunks, from, err = t.page(ctx, from); err != nil {
			return c, err
		}
		c.Chunks += int64(len(chunks))
		t.verify(ctx, &c, slices.DeleteFunc(chunks, func(chunk table.Chunk) bool {
			if _, known := kept[chunk.Log]; !known {
				segment, open := t.snap.Segment(chunk.Log)
				kept[chunk.Log] = open || referred[segment]
			}
			if !kept[chunk.Log] {
				c.Missing++
			}
			return !kept[chunk.Log] || rand.Float64() >= share
		}))
	}
	return c, context.Cause(ctx)
}

// referred returns the segments that the newest commit keeps from being released.
func (t *Table) referred(ctx context.Context) (map[ident.CID]bool, error) {
	links := t.rep.History.Lanes[t.snap.Commit.Lane]
	i := slices.IndexFunc(links, func(l history.Link) bool { return l.CID == t.snap.Commit.Entry })
	if i < 0 {
		return nil, fmt.Errorf("commit %.8s is no longer in its lane", t.snap.Commit.Entry.Hex())
	}
	set, err := segments.ReferenceSet(ctx, t.rep, links[i], 0)
	if err != nil {
		return nil, err
	}
	all, err := segments.OfBuckets(ctx, t.rep)
	referred := map[ident.CID]bool{}
	for _, seg := range all.Segments {
		if set.Contains(seg.Lane, seg.Number) && !t.rep.Releases.Segments[seg.CID] {
			referred[seg.CID] = true
		}
	}
	return referred, err
}

// page returns the chunks of some rows, and the key of the next row; nil after the last.
func (t *Table) page(ctx context.Context, from []byte) (chunks []table.Chunk, next []byte, err error) {
	err = t.View(ctx, func(v table.View) error {
		rows := 0
		for row, err := range v.Scan(from) {
			if rows++; err != nil || rows+len(chunks) > checkPage {
				next = row.Key
				return err
			}
			chunks = append(chunks, row.Chunks...)
		}
		return nil
	})
	return chunks, next, err
}

// verify reads chunks. After a failure it reads the next one alone, since the failure may be a neighbour's.
func (t *Table) verify(ctx context.Context, c *Checked, chunks []table.Chunk) {
	slices.SortFunc(chunks, buckettree.ByPlace)
	for alone := false; len(chunks) > 0 && ctx.Err() == nil; {
		if c.Unread[chunks[0].Log] != nil {
			chunks = chunks[1:]
			continue
		}
		done, ask := 0, chunks
		if alone {
			ask = chunks[:1]
		}
		err := t.Read(ctx, ask, func(int, []byte) error { done++; return nil })
		if err != nil && alone {
			c.note(chunks[0], cmp.Or(context.Cause(ctx), err))
			done = 1
		}
		chunks, alone = chunks[done:], err != nil && !alone
	}
}

func (c *Checked) note(chunk table.Chunk, err error) {
	if errors.Is(err, object.ErrUnreadable) {
		c.Missing++
	} else {
		c.Unread[chunk.Log] = err
	}
}
