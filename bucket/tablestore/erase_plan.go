package tablestore

import (
	"context"
	"slices"

	"holdfast/bucket/table"
	"holdfast/internal/fan"
	"holdfast/internal/system/memory"
)

const (
	surveyWeight = 512 << 20 // of the rows whose chunks' places are in memory at a time; each takes at most an eighth of that
	surveyReads  = 4         // logs that are read at a time
)

// Erasure says which logs must go so that no later commit keeps deleted content.
type Erasure struct {
	Logs   int   // that have live content too
	Copied int64 // about the bytes that emptying them appends, before redundancy

	end   uint64          // it is about the logs before this one
	clean map[uint64]bool // those that have only live content
}

func (e Erasure) spares(log uint64) bool { return log >= e.end || e.clean[log] }

// PlanErasure commits, and reads the directories of all logs that the table needs.
//
// SPEC: A log is **clean** if the rows and the runs name every chunk of content in its records' directories.
func (s *Store) PlanErasure(ctx context.Context) (Erasure, error) {
	if _, err := s.Commit(ctx); err != nil {
		return Erasure{}, err
	}
	plan := Erasure{end: s.current().End.Log, clean: map[uint64]bool{}}
	costs, err := s.toErase(ctx, plan)
	if err != nil {
		return plan, err
	}
	passes := 1 + int(s.local.saved.Load().Rows/memory.Pick[int64](surveyWeight/8, surveyWeight/4, surveyWeight))
	for some := range slices.Chunk(costs, 1+len(costs)/passes) {
		live, err := s.liveChunks(ctx, numbersOf(some))
		if err != nil {
			return plan, err
		}
		for i, clean := range fan.Map(some, surveyReads, func(c cost) bool { return s.isClean(ctx, c.log, live[c.log]) }) {
			if plan.clean[some[i].log] = clean; !clean {
				plan.Logs++
				plan.Copied += some[i].moved
			}
		}
	}
	return plan, ctx.Err()
}

// toErase returns the logs that rows or runs need, and that a plan does not spare.
func (s *Store) toErase(ctx context.Context, plan Erasure) ([]cost, error) {
	costs, err := s.costs(ctx)
	return slices.DeleteFunc(costs, func(c cost) bool { return plan.spares(c.log) }), err
}

// liveChunks counts the chunks that are named in each of some logs. Copies of an object share theirs.
func (s *Store) liveChunks(ctx context.Context, logs map[uint64]bool) (map[uint64]int, error) {
	places := map[uint64][]uint64{}
	note := func(chunks []table.Chunk) {
		for _, c := range chunks {
			if logs[c.Log] {
				places[c.Log] = append(places[c.Log], uint64(c.Record)<<32|uint64(c.Offset))
			}
		}
	}
	for row, err := range Paged(ctx, s).Scan(nil) {
		if err != nil {
			return nil, err
		}
		note(row.Chunks)
	}
	for _, r := range s.current().Runs {
		chunks, _ := r.chunks() // they were parsed or made here
		note(chunks)
	}
	counts := map[uint64]int{}
	for log, all := range places {
		slices.Sort(all)
		counts[log] = len(slices.Compact(all))
	}
	return counts, nil
}

// isClean is false for a log that cannot be read.
func (s *Store) isClean(ctx context.Context, number uint64, live int) bool {
	closed, known := s.closedLog(number)
	log, err := s.replica.locate(number)
	if err != nil || !known {
		return false
	}
	more, err := log.HasMoreContent(ctx, number, closed.Size, s.terms.Load().Identities, live)
	return err == nil && !more
}

// LocksKeep reports whether a commit for locked versions refers to a log that is not known to be clean. One that cannot be read may.
func (s *Store) LocksKeep(ctx context.Context, c Commit, plan Erasure) bool {
	m, err := s.manifests.read(ctx, c, *s.terms.Load())
	return err != nil || m.Kept != nil && slices.ContainsFunc(m.Kept.Logs, func(l closedLog) bool {
		present, _ := s.closedLog(l.Number)
		return present != l || !plan.spares(l.Number)
	})
}
