package tablestore

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/internal/ident"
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
	Logs       int   // that newer commits no longer need
	Bytes      int64 // their size, before redundancy
	Unreadable int   // logs that it has passed over
}

// Compact appends the live content of logs that are mostly dead, or of very many tiny ones, again, and commits.
// Writes go on meanwhile. The space returns when the older commits expire. A log that cannot be read stops no other.
// Held are commits that stay, so emptying their logs would free nothing.
func (s *Store) Compact(ctx context.Context, held ...ident.CID) (Compacted, error) {
	return s.compact(ctx, held, true)
}

// CompactHeld is Compact that also empties the logs of held states, so that the next one does not keep them too.
// A full vault has no room for that.
func (s *Store) CompactHeld(ctx context.Context, held ...ident.CID) (Compacted, error) {
	return s.compact(ctx, held, false)
}

func (s *Store) compact(ctx context.Context, held []ident.CID, spareStates bool) (done Compacted, err error) {
	e, err := s.writing()
	if err != nil {
		return done, err
	}
	costs, err := s.costs(ctx)
	if err == nil {
		costs, err = s.withoutKept(ctx, costs, held, spareStates || e.compactionLimits().full)
	}
	if err != nil {
		return done, err
	}
	var chosen map[uint64]bool
	for len(chosen) == 0 { // again if none could be read
		some := worthEmptying(costs, e.compactionLimits())
		if len(some) == 0 {
			return done, nil
		}
		chosen = numbersOf(some)
		tried := maps.Clone(chosen)
		if err := e.empty(ctx, chosen); err != nil {
			return Compacted{}, err
		}
		costs = slices.DeleteFunc(costs, func(c cost) bool { return tried[c.log] })
		for _, c := range some {
			if chosen[c.log] {
				done.Logs, done.Bytes = done.Logs+1, done.Bytes+c.size
			} else {
				done.Unreadable++
			}
		}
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

// withoutKept leaves out the logs that some commits of Keep refer to, and with states those of the other commits too.
// It passes over a commit that cannot be read.
func (s *Store) withoutKept(ctx context.Context, costs []cost, entries []ident.CID, states bool) ([]cost, error) {
	if len(entries) == 0 {
		return costs, nil
	}
	standing, err := s.ledger.Sync(ctx)
	if err != nil {
		return nil, err
	}
	named, segments := map[ident.CID]bool{}, map[ident.CID]bool{}
	for _, entry := range entries {
		named[entry] = true
	}
	for _, c := range standing.Commits {
		if !named[c.Entry] {
			continue
		}
		switch m, err := s.manifests.read(ctx, c, standing.Terms); {
		case err != nil:
		case m.Epoch > 0 && states:
			state := State{firstOpen: m.End.Log, branch: m.Branch}
			costs = slices.DeleteFunc(costs, func(c cost) bool { return s.MayKeep(state, c.log) })
		case m.Kept != nil:
			for _, l := range m.Kept.Logs {
				segments[l.Segment] = true
			}
		}
	}
	return slices.DeleteFunc(costs, func(c cost) bool { l, _ := s.closedLog(c.log); return segments[l.Segment] }), nil
}

// limits says what one compaction may do.
type limits struct {
	moved int64 // bytes that it appends
	full  bool  // a small gain is worth it
}

// compactionLimits leaves half of the room to the clients, unless the vault is full.
//
// SPEC: The vault is **full** while content has less room than is kept for compaction.
func (e *epoch) compactionLimits() limits {
	if spare := e.journal.Spare(journal.RoomForContent); spare >= compactionRoom(e.scales.committed()) {
		return limits{moved: min(mostMoved, spare/2)}
	}
	return limits{moved: min(mostMoved, e.journal.Spare(journal.RoomForCompaction)), full: true}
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
	h := s.current()
	if p := s.local.partialAfter(h.manifest); p != nil {
		h.Runs = append(slices.Clip(h.Runs), p.Run)
	}
	for _, r := range slices.Backward(h.Runs) {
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
			all = append(all, cost{log, l.bytes(), moved[log]})
		}
	}
	return all, nil
}

// worthEmptying chooses logs, those with the smallest share of live bytes first.
//
// SPEC: A log is emptied if that appends less than half of its size and gains at least 64 KiB. ... Logs below 1 MiB are
// all emptied once there are 128 of them.
func worthEmptying(costs []cost, l limits) (chosen []cost) {
	var tiny []cost
	for _, c := range costs {
		if gain := c.size - c.moved; gain >= leastGain && (2*gain > c.size || l.full && 16*gain >= c.size) {
			chosen = append(chosen, c)
		} else if max(c.size, c.moved) < tinyLog {
			tiny = append(tiny, c)
		}
	}
	slices.SortStableFunc(chosen, emptierFirst)
	if len(tiny) >= manyTiny && !l.full {
		chosen = append(chosen, tiny...)
	}
	return within(chosen, l.moved)
}

func emptierFirst(a, b cost) int { return cmp.Compare(a.moved*b.size, b.moved*a.size) }

// within keeps the logs, in their order, whose copies fit into a limit. Records need up to a 32nd more.
func within(costs []cost, limit int64) (fitting []cost) {
	for _, c := range costs {
		if need := c.moved + c.moved/32; need <= limit {
			fitting, limit = append(fitting, c), limit-need
		}
	}
	return fitting
}

func numbersOf(costs []cost) map[uint64]bool {
	logs := map[uint64]bool{}
	for _, c := range costs {
		logs[c.log] = true
	}
	return logs
}

// empty lets the rows name copies of what they name in some logs. It takes those that it cannot read out of logs.
func (e *epoch) empty(ctx context.Context, logs map[uint64]bool) error {
	return inSteps(Paged(ctx, e.store).Scan(nil), logs, func(step []table.Row) error {
		c := e.newCopies(journal.RoomForCompaction)
		defer c.Close()
		chunks := chunksIn(step, func(log uint64) bool { return logs[log] })
		unread, err := e.readSurviving(ctx, chunks, func(chunk table.Chunk, plain []byte) error { return c.addPaced(ctx, chunk, plain) })
		if err != nil {
			return err
		}
		for _, log := range unread {
			delete(logs, log)
		}
		return c.repoint(ctx, step)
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
