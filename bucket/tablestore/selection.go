package tablestore

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"holdfast/bucket/table"
)

// This file holds the rule of which rows a copy has.
//
// SPEC: A read of some key ranges gives exactly the rows that a read of the whole table has in them.

var errNotSelected = errors.New("the table was loaded without some of the rows that are needed")

// keyRanges are prefixes that ascend, and of which none begins with another. None stands for all keys.
type keyRanges [][]byte

func (k keyRanges) has(prefix []byte) bool { return len(k) == 0 || (&Scope{Prefixes: k}).has(prefix) }

// selected is what a copy has of the table. It has every replayed change of a deferred row, so the runs can supply the
// other deferred rows at any later time.
type selected struct {
	ranges   keyRanges
	deferred []byte
	guide    *local          // has an outline of the records; may be nil
	runs     []run           // that the copy was built from
	deleted  map[string]bool // the deferred rows that were deleted after the runs
}

// selecting adds the store's own rows, which say where content is.
func selecting(s table.Selection) selected {
	if s.All() {
		return selected{}
	}
	return selected{ranges: Disjoint(append([][]byte{{0}}, s.Prefixes...)), deferred: s.Deferred}
}

func (s *selected) beginWith(runs []run) {
	s.runs = runs
	s.deleted = map[string]bool{}
}

func (s *selected) defers(key []byte) bool {
	return len(s.deferred) > 0 && bytes.HasPrefix(key, s.deferred)
}

// follows reports whether the replayed changes of a row are applied.
func (s *selected) follows(key []byte) bool { return s.ranges.has(key) || s.defers(key) }

// has reports whether this copy has all rows whose keys begin with a prefix.
func (r *replica) has(prefix []byte) bool { return r.only.ranges.has(prefix) }

// eachWanted calls f with the replayed changes that belong into this copy.
func (r *replica) eachWanted(changes []*change, f func(*change) error) error {
	for _, c := range changes {
		if !r.only.follows(c.Key) {
			continue
		}
		if c.gone && r.only.defers(c.Key) {
			r.only.deleted[string(c.Key)] = true
		}
		if err := f(c); err != nil {
			return err
		}
	}
	return nil
}

// withSelection is withSnapshot for some rows.
func withSelection(ctx context.Context, c Commits, dir string, only table.Selection, fill func(*Snapshot, election) error) (*Snapshot, error) {
	return withSnapshot(ctx, c, dir, func(s *Snapshot, el election) error {
		s.only = selecting(only)
		s.only.guide = guideOf(ctx)
		if err := fill(s, el); err != nil {
			return err
		}
		return s.includeNamed(ctx, only)
	})
}

func (r *replica) includeNamed(ctx context.Context, only table.Selection) error {
	if only.Named == nil {
		return nil
	}
	prefixes, err := only.Named(Paged(ctx, r))
	if err != nil {
		return err
	}
	return r.Include(ctx, prefixes)
}

// Include loads the deferred rows that have one of some prefixes. Nothing else may use a partial copy meanwhile.
func (r *replica) Include(ctx context.Context, prefixes [][]byte) error {
	lacking := slices.DeleteFunc(Disjoint(prefixes), r.has)
	if len(lacking) == 0 {
		return nil
	}
	if slices.ContainsFunc(lacking, func(p []byte) bool { return !r.only.defers(p) }) {
		return errNotSelected
	}
	found, err := newSorter(r.local.path+".sort", sortMemory)
	if err != nil {
		return err
	}
	defer found.close()
	if err := r.readRuns(ctx, sourcesOf(r.only.runs), lacking, found.add); err != nil {
		return err
	}
	if err := r.loadUnchanged(ctx, found); err != nil {
		return err
	}
	r.only.ranges = Disjoint(append(lacking, r.only.ranges...))
	return nil
}

// loadUnchanged applies changes from the runs to the rows that no replayed transaction has changed.
func (r *replica) loadUnchanged(ctx context.Context, found *sorter) error {
	l := loader{local: r.local}
	present := Paged(ctx, r)
	err := found.drain(nil, func(c *change) error {
		if _, exists, err := present.Get(c.Key); err != nil || exists || r.only.deleted[string(c.Key)] {
			return err
		}
		return l.add(ctx, c)
	})
	if err != nil {
		return err
	}
	return l.flush(ctx)
}

func (s *Store) showsPart() bool { return s.cfg.Device.IsZero() && !s.cfg.Only.All() }

// loadPart makes the Store's own copy the rows of Config.Only, as they are now. Closing it removes the copy.
func (s *Store) loadPart(ctx context.Context) error {
	s.only = selecting(s.cfg.Only)
	s.local.scratch = true
	if err := s.local.reset(); err != nil {
		return err
	}
	if err := s.follow(ctx, &election{}, true); err != nil {
		return err
	}
	return s.includeNamed(ctx, s.cfg.Only)
}
