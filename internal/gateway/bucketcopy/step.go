package bucketcopy

import (
	"cmp"
	"context"
	"slices"

	"holdfast/internal/bucket/table"
	"holdfast/seal"
)

// A step ends once it has rows of this weight, or this much content. The largest row still fits behind it, and an
// interruption loses little.
const (
	stepWeight  = 512 << 10
	stepContent = 64 << 20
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
	from  table.Reader
	to    table.Upload
	index map[seal.ChunkID]int // in the upload, by the source's ID
	bytes int64
}

// write stores a step's content, marks the changes whose content cannot be read, and calls apply with the others,
// whose chunks are then the destination's. It returns how much content it has sent.
func (s *step) write(ctx context.Context, from table.Reader, to Store, after uint64, apply func(table.Tx, []change) error) (int64, error) {
	t := transfer{from: from, to: to.NewUpload(), index: map[seal.ChunkID]int{}}
	defer t.to.Close()
	if err := t.sendAll(ctx, s.changes); err != nil {
		return 0, err
	}
	return t.bytes, to.UpdateAfter(ctx, after, func(tx table.Tx) error { return apply(tx, t.placed(tx, s.changes)) })
}

// sendAll reads row by row only after a failure, to find out which rows it concerns.
func (t *transfer) sendAll(ctx context.Context, changes []change) error {
	var all []table.Chunk
	for _, c := range changes {
		if c.foreign {
			all = append(all, c.Chunks...)
		}
	}
	unread, err := t.send(ctx, all)
	for i := 0; unread != nil && err == nil && i < len(changes); i++ {
		if c := &changes[i]; c.foreign {
			c.lost, err = t.send(ctx, slices.Clone(c.Chunks))
		}
	}
	return err
}

// send reorders the chunks. Unread is a failure of the source, and err any other.
func (t *transfer) send(ctx context.Context, chunks []table.Chunk) (unread, err error) {
	chunks = slices.DeleteFunc(chunks, func(c table.Chunk) bool { _, sent := t.index[c.ID]; return sent })
	slices.SortFunc(chunks, byPlace)
	chunks = slices.Compact(chunks)
	unread = t.from.Read(ctx, chunks, func(i int, plain []byte) error {
		if _, sent := t.index[chunks[i].ID]; sent {
			return nil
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
