package bucketcopy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket/table"
	"holdfast/seal"
)

// A step ends once it has rows of this weight, or this much content. The largest row still fits behind it, and an
// interruption loses little.
const (
	stepWeight  = 512 << 10
	stepContent = 64 << 20
)

// A copy outlasts a stall of the destination's nodes, as a gateway's clients do.
const (
	mostAttempts = 5
	stallLimit   = time.Minute
	stallLook    = 200 * time.Millisecond
)

// change is one row that a step puts or deletes.
type change struct {
	table.Row
	gone    bool
	stopgap bool  // it is a delete marker for a lost object
	foreign bool  // its chunks are the source's
	lost    error // why they cannot be read
}

// step is the changes of one transaction.
type step struct {
	changes         []change
	weight, content int64
	spare           spareFunc // may be nil
}

// add reports whether the step is full.
func (s *step) add(c change) (full bool) {
	s.changes, s.weight = append(s.changes, c), s.weight+weight(c.Row)
	if c.foreign {
		s.content += sizeOf(c.Chunks)
	}
	return s.weight >= stepWeight || s.content >= stepContent
}

func weight(r table.Row) int64 { return int64(16 + len(r.Key) + len(r.Value) + 64*len(r.Chunks)) }

func sizeOf(chunks []table.Chunk) (size int64) {
	for _, c := range chunks {
		size += int64(c.Size)
	}
	return size
}

// byPlace orders chunks so that neighbours are fetched together.
func byPlace(a, b table.Chunk) int {
	return cmp.Or(cmp.Compare(a.Log, b.Log), cmp.Compare(a.Record, b.Record), cmp.Compare(a.Offset, b.Offset))
}

// transfer sends the content of one step, each distinct chunk once.
type transfer struct {
	spare spareFunc
	to    table.Upload
	pace  func(context.Context) error
	index map[seal.ChunkID]int // in the upload, by the source's ID
	bytes int64
}

// write is attempt, repeated if the destination's nodes stall and come back.
func (s *step) write(ctx context.Context, from table.Reader, to Store, after uint64, apply applyFunc) (sent int64, err error) {
	for range mostAttempts {
		if sent, err = s.attempt(ctx, from, to, after, apply); !errors.Is(err, table.ErrUnavailable) || awaitWritable(ctx, to) != nil {
			break
		}
	}
	return sent, err
}

// awaitWritable gives a store time to start, or to restart its journal.
func awaitWritable(ctx context.Context, to Store) error {
	tick, limit := time.NewTicker(stallLook), time.After(stallLimit)
	defer tick.Stop()
	for state := to.State(); !state.Writable || state.Stale; state = to.State() {
		select {
		case <-tick.C:
		case <-limit:
			return fmt.Errorf("write to the destination: %w: %s", table.ErrUnavailable, state.Why)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// spareFunc sends what it can of some chunks from another place.
type spareFunc func(context.Context, *transfer, []table.Chunk) error

type applyFunc func(table.Tx, []change) error

// attempt stores a step's content, marks the changes whose content cannot be read, and calls apply with the others,
// whose chunks are then the destination's. It returns how much content it has sent.
func (s *step) attempt(ctx context.Context, from table.Reader, to Store, after uint64, apply applyFunc) (int64, error) {
	t := transfer{spare: s.spare, to: to.NewUpload(), pace: to.Pace, index: map[seal.ChunkID]int{}}
	defer t.to.Close()
	if err := t.pace(ctx); err != nil {
		return 0, err
	}
	if err := t.sendAll(ctx, from, s.changes); err != nil {
		return 0, err
	}
	return t.bytes, to.UpdateAfter(ctx, after, func(tx table.Tx) error { return apply(tx, t.placed(tx, s.changes)) })
}

// sendAll reads row by row only after a failure, to find out which rows it concerns.
func (t *transfer) sendAll(ctx context.Context, from table.Reader, changes []change) error {
	var all []table.Chunk
	for i, c := range changes {
		if c.foreign {
			changes[i].lost = nil // of an earlier attempt
			all = append(all, c.Chunks...)
		}
	}
	unread, err := t.send(ctx, from, slices.Clone(all))
	if unread != nil && err == nil && t.spare != nil {
		err = t.spare(ctx, t, all)
	}
	for i := 0; unread != nil && err == nil && i < len(changes); i++ {
		if c := &changes[i]; c.foreign {
			c.lost, err = t.send(ctx, from, slices.Clone(c.Chunks))
		}
	}
	return err
}

// send reorders the chunks. Unread is a failure of the source, and err any other.
func (t *transfer) send(ctx context.Context, from table.Reader, chunks []table.Chunk) (unread, err error) {
	chunks = slices.DeleteFunc(chunks, func(c table.Chunk) bool { _, sent := t.index[c.ID]; return sent })
	slices.SortFunc(chunks, byPlace)
	chunks = slices.Compact(chunks)
	unread = from.Read(ctx, chunks, func(i int, plain []byte) error {
		if _, sent := t.index[chunks[i].ID]; sent {
			return nil
		}
		if err = t.pace(ctx); err != nil { // one row may have 16 GiB
			return err
		}
		if err = t.to.Add(ctx, plain); err == nil {
			t.index[chunks[i].ID], t.bytes = len(t.index), t.bytes+int64(len(plain))
		}
		return err
	})
	return unread, cmp.Or(err, ctx.Err())
}

// placed returns the changes that are not lost, with the destination's chunks.
func (t *transfer) placed(tx table.Tx, changes []change) (kept []change) {
	stored := tx.Chunks(t.to)
	if len(stored) < len(t.index) { // the transaction has failed, and says why
		return nil
	}
	for _, c := range changes {
		if c.lost != nil {
			continue
		}
		if c.foreign {
			c.Chunks = slices.Clone(c.Chunks)
			for i, chunk := range c.Chunks {
				c.Chunks[i] = stored[t.index[chunk.ID]]
			}
		}
		kept = append(kept, c)
	}
	return kept
}
