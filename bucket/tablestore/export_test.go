package tablestore

import (
	"context"
	"errors"
	"iter"
	"runtime"
	"strings"
	"sync"

	"holdfast/bucket/table"
)

// RunIsPartial reports whether the next commit continues a run.
func (s *Store) RunIsPartial() bool { return s.local.partialAfter(s.current().manifest) != nil }

// RunCount returns how many runs the newest commit has.
func (s *Store) RunCount() int { return len(s.current().Runs) }

// Plant puts new rows, whose keys ascend, straight into the local file. The first base then stores them.
func (s *Store) Plant(ctx context.Context, rows iter.Seq[table.Row]) error {
	if err := s.local.set(func(s *saved) { s.Complete = false }); err != nil { // so that nothing is flushed
		return err
	}
	l := loader{local: s.local}
	for row := range rows {
		if err := l.add(ctx, &change{Row: row}); err != nil {
			return err
		}
	}
	return errors.Join(l.flush(ctx), s.local.set(func(s *saved) { s.Complete = true }))
}

// FillDisk keeps the local file from growing.
func (s *Store) FillDisk() {
	s.local.saving.Lock()
	defer s.local.saving.Unlock()
	s.local.db.MaxSize = 1
}

// PoseAs makes the commits of a standby name another process as their writer.
func (s *Store) PoseAs(other *Store) { s.id = other.id }

// DropIndex lets the next commits have the runs as an earlier release passes them on.
func (s *Store) DropIndex() {
	s.mu.Lock()
	defer s.mu.Unlock()
	var runs []run
	for _, r := range s.head.Runs {
		runs = append(runs, run{Upto: r.Upto, Weight: r.Weight, Chunks: r.Chunks})
	}
	s.head.Runs = runs
}

// Weight returns the table's weight, from which the reserve follows.
func (s *Store) Weight() int64 { return s.epoch.Load().scales.weight() }

// WithLane runs f while it holds the lane.
func (s *Store) WithLane(ctx context.Context, f func(context.Context) error) error {
	e := s.epoch.Load()
	return e.holding(ctx, e.lane, f)
}

// CommitPausingInRun is Commit that stands still during f, after it has sorted changes for a later run.
func (s *Store) CommitPausingInRun(ctx context.Context, f func()) error {
	e, once := s.epoch.Load(), sync.OnceFunc(f)
	return e.inTurn(ctx, func(ctx context.Context) error {
		return e.commit(watchedContext{ctx, func() {
			if caller, _, _, _ := runtime.Caller(2); strings.HasSuffix(runtime.FuncForPC(caller).Name(), ".walkRun") {
				once()
			}
		}}, false)
	})
}

// watchedContext calls a function whenever it is asked whether it has ended.
type watchedContext struct {
	context.Context
	asked func()
}

func (c watchedContext) Err() error {
	c.asked()
	return c.Context.Err()
}
