package tablestore

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
)

// stepWeight is the weight of rows from which a series of changes goes on in another transaction. The largest row
// still fits behind it.
const stepWeight = 512 << 10

// copies is content that was appended again. It must be closed.
type copies struct {
	*upload
	index map[table.Chunk]int // of the original in the upload
}

func (e *epoch) newCopies(room journal.Room) copies {
	return copies{&upload{store: e.store, epoch: e, room: room}, map[table.Chunk]int{}}
}

// addPaced is add for work that has no bound.
func (c copies) addPaced(ctx context.Context, original table.Chunk, plain []byte) error {
	if err := c.epoch.pace(ctx); err != nil {
		return err
	}
	return c.add(ctx, original, plain)
}

func (c copies) add(ctx context.Context, original table.Chunk, plain []byte) error {
	err := c.Add(ctx, plain)
	if err == nil {
		c.index[original] = len(c.chunks) - 1
	}
	return err
}

// chunksIn returns, once each, the chunks of some rows that lie in the chosen logs. Neighbours follow each other, so
// that they are fetched together.
func chunksIn(rows []table.Row, chosen func(log uint64) bool) (chunks []table.Chunk) {
	for _, row := range rows {
		for _, c := range row.Chunks {
			if chosen(c.Log) {
				chunks = append(chunks, c)
			}
		}
	}
	slices.SortFunc(chunks, func(a, b table.Chunk) int {
		return cmp.Or(cmp.Compare(a.Log, b.Log), cmp.Compare(a.Record, b.Record), cmp.Compare(a.Offset, b.Offset))
	})
	return slices.Compact(chunks)
}

// appendAgain copies those chunks of some rows that lie in the chosen logs.
func (e *epoch) appendAgain(ctx context.Context, from table.Reader, rows []table.Row, chosen func(log uint64) bool) (copies, error) {
	chunks, c := chunksIn(rows, chosen), e.newCopies(journal.RoomForContent)
	err := from.Read(ctx, chunks, func(i int, plain []byte) error { return c.addPaced(ctx, chunks[i], plain) })
	if err != nil {
		c.Close()
	}
	return c, err
}

// readSurviving calls f with the chunks of chunksIn. It passes over the rest of a log that cannot be read, and
// returns those logs.
func (e *epoch) readSurviving(ctx context.Context, chunks []table.Chunk, f func(table.Chunk, []byte) error) (unread []uint64, err error) {
	for len(chunks) > 0 {
		next := 0
		failure := e.store.Read(ctx, chunks, func(i int, plain []byte) error {
			next, err = i+1, f(chunks[i], plain)
			return err
		})
		if failure == nil {
			break
		}
		if err = cmp.Or(err, ctx.Err(), refused(e.journal.Refusal())); err != nil {
			return unread, err
		}
		log := chunks[next].Log
		for next < len(chunks) && chunks[next].Log == log {
			next++
		}
		unread, chunks = append(unread, log), chunks[next:]
	}
	return unread, nil
}

// replace returns a row that names the copies in place of their originals. Placed is what the transaction says of the upload.
func (c copies) replace(row table.Row, placed []table.Chunk) (_ table.Row, changed bool) {
	row.Chunks = slices.Clone(row.Chunks)
	for i, chunk := range row.Chunks {
		if n, ok := c.index[chunk]; ok {
			row.Chunks[i], changed = placed[n], true
		}
	}
	return row, changed
}

// inSteps calls f with about stepWeight of the rows that name one of some logs at a time.
func inSteps(rows iter.Seq2[table.Row, error], logs map[uint64]bool, f func([]table.Row) error) error {
	var step []table.Row
	var sum int64
	for row, err := range rows {
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(row.Chunks, func(c table.Chunk) bool { return logs[c.Log] }) {
			continue
		}
		if step, sum = append(step, row), sum+weight(row); sum >= stepWeight {
			if err := f(step); err != nil {
				return err
			}
			step, sum = step[:0], 0
		}
	}
	return f(step)
}

// repoint lets a step of rows name the copies. A row that has grown too large for it is left as it is.
//
// SPEC: The transaction reads each row again, and replaces only chunks that it still names.
func (c copies) repoint(ctx context.Context, seen []table.Row) error {
	if err := c.epoch.pace(ctx); err != nil {
		return err
	}
	return c.epoch.update(ctx, journal.RoomForCompaction, func(t table.Tx) error {
		placed, room := t.Chunks(c.upload), int64(table.MaxTransaction)
		for _, old := range seen {
			row, _, err := t.Get(old.Key)
			if err != nil {
				return err
			}
			if row, changed := c.replace(row, placed); changed && weight(row) <= room {
				room -= weight(row)
				t.Put(row)
			}
		}
		return nil
	})
}
