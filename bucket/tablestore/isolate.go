package tablestore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
)

// This file holds the rule by which a hold keeps about what it locks. A commit refers to whole logs.

const (
	aloneSize   = 16 << 20 // bytes that are appended while other writes wait
	logOverhead = 4 << 10  // of a log with one small record
)

// isolate moves the content of some rows out of the logs that have much else, and returns the rows with their new
// places. Content stays where it is if it cannot be read or if there is no room, so neither prevents a hold.
// The copies leave the room for compaction, since they may free nothing.
func (c copies) isolate(ctx context.Context, rows []table.Row) ([]table.Row, error) {
	e := c.epoch
	shared := e.store.mostlyOther(rows, e.journal.Spare(journal.RoomForRows))
	if len(shared) == 0 {
		return rows, nil
	}
	err := c.addAlone(ctx, chunksIn(rows, func(log uint64) bool { return shared[log] }))
	if err == nil {
		err = inSteps(func(yield func(table.Row, error) bool) {
			for i := 0; i < len(rows) && yield(rows[i], nil); {
				i++
			}
		}, shared, func(step []table.Row) error { return c.repoint(ctx, step) })
	}
	if err == nil || errors.Is(err, table.ErrFull) {
		err = refused(e.journal.Flush(ctx))
	}
	if err != nil {
		return nil, err
	}
	moved, placed := make([]table.Row, len(rows)), c.placed()
	for i, row := range rows {
		moved[i], _ = c.replace(row, placed)
	}
	return moved, nil
}

// mostlyOther chooses the committed logs out of which the content of some rows is moved, as far as that fits into a limit.
//
// SPEC: A hold refers to a log only if other data is at most a quarter of it, plus 4 KiB.
func (s *Store) mostlyOther(rows []table.Row, limit int64) map[uint64]bool {
	own := map[uint64]int64{}
	for _, c := range chunksIn(rows, func(uint64) bool { return true }) {
		own[c.Log] += int64(c.Stored) + chunkOverhead
	}
	var shared []cost
	for log, moved := range own {
		if l, ok := s.closedLog(log); ok && l.bytes()-moved > l.bytes()/4+logOverhead {
			shared = append(shared, cost{log, l.bytes(), moved})
		}
	}
	slices.SortFunc(shared, func(a, b cost) int { return cmp.Or(emptierFirst(a, b), cmp.Compare(a.log, b.log)) })
	return numbersOf(within(shared, limit))
}

// addAlone copies chunks into logs that have nothing else.
func (c copies) addAlone(ctx context.Context, chunks []table.Chunk) error {
	var originals []table.Chunk
	var plains [][]byte
	size := 0
	flush := func() error {
		defer func() { originals, plains, size = nil, nil, 0 }()
		if err := c.epoch.pace(ctx); err != nil {
			return err
		}
		return refused(c.epoch.journal.Alone(ctx, func(ctx context.Context) (err error) {
			for i := 0; i < len(plains) && err == nil; i++ {
				err = c.add(ctx, originals[i], plains[i])
			}
			return err
		}))
	}
	_, err := c.epoch.readSurviving(ctx, chunks, func(chunk table.Chunk, plain []byte) error {
		originals, plains = append(originals, chunk), append(plains, bytes.Clone(plain))
		if size += len(plain); size < aloneSize {
			return nil
		}
		return flush()
	})
	if err != nil || size == 0 {
		return err
	}
	return flush()
}
