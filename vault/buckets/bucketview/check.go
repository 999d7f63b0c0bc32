package bucketview

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"

	"holdfast/bucket/locked"
	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/internal/ident"
	"holdfast/vault/buckets/buckettree"
	"holdfast/vault/datakind"
	"holdfast/vault/object"
)

// checkPage is about how many rows and chunks are checked at a time.
const checkPage = 1 << 16

// Short has the segments with too few good shards. True says that too few holders even claim to have one, so that one
// failed read stands for the whole segment.
type Short map[ident.CID]bool

// CheckOptions say what a check of the table reads, and where its findings go.
type CheckOptions struct {
	Share float64 // of the chunks that is read, from 0 to 1
	Short Short   // their chunks are always read
	Found func(datakind.Damage)
	// Incomplete reports whether a table lacks a block of an IPFS root. If it is nil, a damaged block counts against every root.
	Incomplete func(context.Context, table.Reader, roots.Root) (bool, error)
}

// Checked is what a check of the table has found.
type Checked struct {
	Chunks  int64            // of all versions, parts, uploads and holds
	Missing int64            // that the newest commit does not keep, or that do not verify
	Unread  map[uint64]error // by log, the first read that has found too few shards
}

// checking is one check.
type checking struct {
	CheckOptions
	Checked
	table    *Table
	set      *locked.Set
	referred map[ident.CID]bool
	logs     map[uint64]*checkedLog
	failed   map[table.Place]bool // chunks in logs that have not failed as a whole; true if lost
}

// checkedLog is what is known of a log.
type checkedLog struct {
	kept          bool // a commit keeps it from being released
	short, absent bool // see Short
	failed, lost  bool // as a whole
}

// Check looks up every chunk that the table or a hold names, reads some of them, and names what cannot be read.
func (t *Table) Check(ctx context.Context, o CheckOptions) (_ Checked, err error) {
	c := &checking{CheckOptions: o, table: t, logs: map[uint64]*checkedLog{}, failed: map[table.Place]bool{}}
	c.Unread = map[uint64]error{}
	if c.set, err = t.Locked(ctx); err != nil {
		return c.Checked, err
	}
	if c.referred, err = t.referred(ctx); err != nil {
		return c.Checked, err
	}
	for _, view := range []viewer{c.set.View, c.set.ViewHolds} {
		if err := c.rows(ctx, view); err != nil {
			return c.Checked, err
		}
	}
	if c.Missing > 0 || len(c.Unread) > 0 {
		err = c.name(ctx)
	}
	return c.Checked, cmp.Or(context.Cause(ctx), err)
}

type viewer func(context.Context, func(table.View) error) error

func (c *checking) rows(ctx context.Context, view viewer) (err error) {
	for from := []byte{1}; from != nil; {
		var chunks []table.Chunk
		if chunks, from, err = page(ctx, view, from); err != nil {
			return err
		}
		c.Chunks += int64(len(chunks))
		c.verify(ctx, slices.DeleteFunc(chunks, func(chunk table.Chunk) bool {
			l := c.log(chunk.Log)
			if !l.kept {
				c.Missing++
			}
			return !l.kept || !l.short && rand.Float64() >= c.Share
		}))
	}
	return nil
}

func (c *checking) log(number uint64) *checkedLog {
	if c.logs[number] == nil {
		l := &checkedLog{}
		segment, held := c.set.Segment(number)
		if l.kept = held && !c.table.rep.Releases.Segments[segment]; !held {
			var open bool
			segment, open = c.table.snap.Segment(number)
			l.kept = open || c.referred[segment]
		}
		l.absent, l.short = c.Short[segment]
		l.failed, l.lost = !l.kept, !l.kept
		c.logs[number] = l
	}
	return c.logs[number]
}

// referred returns the segments that the newest commit keeps from being released.
func (t *Table) referred(ctx context.Context) (map[ident.CID]bool, error) {
	if !t.snap.Commit.Entry.Defined() { // only holds are left
		return nil, nil
	}
	return t.ledger.Referred(ctx, t.snap.Commit.Entry)
}

// page returns the chunks of some rows, and the key of the next row; nil after the last.
func page(ctx context.Context, view viewer, from []byte) (chunks []table.Chunk, next []byte, err error) {
	err = view(ctx, func(v table.View) error {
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
func (c *checking) verify(ctx context.Context, chunks []table.Chunk) {
	slices.SortFunc(chunks, buckettree.ByPlace)
	for alone := false; len(chunks) > 0 && ctx.Err() == nil; {
		if c.log(chunks[0].Log).failed {
			chunks = chunks[1:]
			continue
		}
		done, ask := 0, chunks
		if alone {
			ask = chunks[:1]
		}
		err := c.set.Read(ctx, ask, func(int, []byte) error { done++; return nil })
		if err != nil && alone {
			c.note(chunks[0], cmp.Or(context.Cause(ctx), err))
			done = 1
		}
		chunks, alone = chunks[done:], err != nil && !alone
	}
}

func (c *checking) note(chunk table.Chunk, err error) {
	if errors.Is(err, object.ErrUnreadable) {
		c.Missing++
		c.failed[chunk.Place] = true
		return
	}
	c.Unread[chunk.Log] = cmp.Or(c.Unread[chunk.Log], err)
	if l, lost := c.log(chunk.Log), errors.Is(err, object.ErrLost); lost && !l.absent {
		c.failed[chunk.Place] = true
	} else {
		l.failed, l.lost = true, lost
	}
}
