package tablestore

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"holdfast/internal/bucket/table"
)

const (
	leastGain = 64 << 10 // of emptying a log that is mostly dead
	tinyLog   = 1 << 20
	manyTiny  = 128     // so many tiny logs are worth joining
	mostMoved = 4 << 30 // by one compaction; the copies take room until the old commits expire

	chunkOverhead = 48 // its row in a record's directory
)

// Compacted is what a compaction has done.
type Compacted struct {
	Logs  int   // that newer commits no longer need
	Bytes int64 // their size, before redundancy
}

// Compact appends the live content of logs that are mostly dead, or of very many tiny ones, again, and commits.
// Writes go on meanwhile. The space returns when the older commits expire.
func (s *Store) Compact(ctx context.Context) (done Compacted, err error) {
	e, err := s.writing()
	if err != nil {
		return done, err
	}
	costs, err := s.costs(ctx)
	if err != nil {
		return done, err
	}
	chosen := map[uint64]bool{}
	for _, c := range worthEmptying(costs, min(mostMoved, e.journal.Spare()/2)) {
		chosen[c.log], done.Logs, done.Bytes = true, done.Logs+1, done.Bytes+c.size
	}
	if len(chosen) == 0 {
		return done, nil
	}
	if err := e.empty(ctx, chosen); err != nil {
		return Compacted{}, err
	}
	err = e.beside(ctx, func(ctx context.Context) error {
		e.emptied = chosen
		return e.commit(ctx, false)
	})
	if err != nil {
		return Compacted{}, err
	}
	return done, nil
}

// cost compares a committed log with what emptying it would append.
type cost struct {
	log         uint64
	size, moved int64
}

// costs counts a row twice, for its transaction and for a run. So what compaction writes is not mostly dead itself.
func (s *Store) costs(ctx context.Context) (all []cost, err error) {
	moved := map[uint64]int64{}
	for row, err := range Paged(ctx, s).Scan(nil) {
		if err != nil {
			return nil, err
		}
		for _, c := range row.Chunks {
			moved[c.Log] += int64(c.Stored) + chunkOverhead + 2*weight(row)/int64(len(row.Chunks))
		}
	}
	// A run is written again together with all later ones.
	var later int64
	ofRuns := map[uint64]int64{}
	for _, r := range slices.Backward(s.current().Runs) {
		chunks, _ := r.chunks() // they were parsed or made here
		for _, c := range chunks {
			later += int64(c.Stored)
		}
		for _, c := range chunks {
			ofRuns[c.Log] = later
		}
	}
	for log, n := range ofRuns {
		moved[log] += n
	}
	for _, log := range slices.Sorted(maps.Keys(moved)) {
		if l, ok := s.closedLog(log); ok {
			all = append(all, cost{log, int64(l.Size) * int64(l.K), moved[log]})
		}
	}
	return all, nil
}

// worthEmptying chooses logs, those with the smallest share of live bytes first, until their copies reach a limit.
//
// SPEC: A log is emptied if that appends less than half of its size and gains at least 64 KiB. Logs below 1 MiB are
// all emptied once there are 128 of them.
func worthEmptying(costs []cost, limit int64) (chosen []cost) {
	var tiny []cost
	for _, c := range costs {
		if 2*c.moved < c.size && c.size-c.moved >= leastGain {
			chosen = append(chosen, c)
		} else if max(c.size, c.moved) < tinyLog {
			tiny = append(tiny, c)
		}
	}
	slices.SortStableFunc(chosen, func(a, b cost) int { return cmp.Compare(a.moved*b.size, b.moved*a.size) })
	if len(tiny) >= manyTiny {
		chosen = append(chosen, tiny...)
	}
	var sum int64
	for i, c := range chosen {
		if sum += c.moved; sum > limit {
			return chosen[:i]
		}
	}
	return chosen
}

// empty lets the rows name copies of what they name in some logs.
func (e *epoch) empty(ctx context.Context, logs map[uint64]bool) error {
	var step []table.Row
	var sum int64
	for row, err := range Paged(ctx, e.store).Scan(nil) {
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(row.Chunks, func(c table.Chunk) bool { return logs[c.Log] }) {
			continue
		}
		if step, sum = append(step, row), sum+weight(row); sum >= stepWeight {
			if err := e.move(ctx, step, logs); err != nil {
				return err
			}
			step, sum = step[:0], 0
		}
	}
	return e.move(ctx, step, logs)
}

// move is one step of empty. A row that has grown too large for it is left to the next compaction.
//
// SPEC: The transaction reads each row again, and replaces only chunks that it still names.
func (e *epoch) move(ctx context.Context, seen []table.Row, logs map[uint64]bool) error {
	c, err := e.appendAgain(ctx, e.store, seen, func(log uint64) bool { return logs[log] })
	if err != nil {
		return err
	}
	defer c.Close()
	return e.update(ctx, false, func(t table.Tx) error {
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

// runsOutside returns the leading runs that have no chunk in some logs.
func runsOutside(runs []run, logs map[uint64]bool) []run {
	for i, r := range runs {
		chunks, _ := r.chunks() // they were parsed or made here
		if slices.ContainsFunc(chunks, func(c table.Chunk) bool { return logs[c.Log] }) {
			return runs[:i]
		}
	}
	return runs
}
