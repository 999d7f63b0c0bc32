package tablestore

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"holdfast/bucket/table"
)

var errDisorder = fmt.Errorf("%w: the keys of a run do not ascend, or are outside their bounds", ErrMalformed)

// runSource is a run during one reading.
type runSource struct {
	number uint64 // that its changes get
	chunks []table.Chunk
	sorted bool
	bounds [][]byte // before each chunk but the first; nil if the manifest has none
	last   []byte   // the greatest key so far
}

// sourcesOf takes all runs of a manifest.
func sourcesOf(runs []run) (all []*runSource) {
	for i, r := range runs {
		s := &runSource{sorted: i == 0 || r.Sorted}
		s.chunks, _ = r.chunks() // the manifest is valid
		if i > 0 {
			s.number = r.Upto
		}
		if s.sorted {
			s.bounds = parseBounds(r.Bounds, len(s.chunks)-1)
		}
		all = append(all, s)
	}
	return all
}

// readRuns calls f with the changes that runs have in some ranges, in the order in which they are stored.
func (r *replica) readRuns(ctx context.Context, runs []*runSource, ranges keyRanges, f func(*change) error) error {
	type origin struct {
		run   *runSource
		index int
	}
	var chunks []table.Chunk
	var origins []origin
	for _, s := range runs {
		indexes, err := s.find(ctx, r.content, ranges)
		if err != nil {
			return err
		}
		for _, i := range indexes {
			chunks = append(chunks, s.chunks[i])
			origins = append(origins, origin{s, i})
		}
	}
	return r.Read(ctx, chunks, func(i int, plain []byte) error {
		changes, err := origins[i].run.parse(origins[i].index, slices.Clone(plain))
		for _, c := range changes {
			if err == nil && ranges.has(c.Key) {
				err = f(c)
			}
		}
		return err
	})
}

// parse checks what a search relies on. So a table that can be read whole hides no row from a search.
//
// SPEC: A reader MUST refuse a chunk that breaks the order or the bounds of its run.
func (s *runSource) parse(index int, plain []byte) ([]*change, error) {
	changes, err := parseRun(plain, s.number)
	if err != nil || !s.sorted || len(changes) == 0 {
		return changes, err
	}
	for _, c := range changes {
		if bytes.Compare(s.last, c.Key) >= 0 {
			return nil, errDisorder
		}
		s.last = c.Key
	}
	tooLow := s.bounds != nil && index > 0 && bytes.Compare(changes[0].Key, s.bounds[index-1]) < 0
	tooHigh := index < len(s.bounds) && bytes.Compare(s.last, s.bounds[index]) >= 0
	if tooLow || tooHigh {
		return nil, errDisorder
	}
	return changes, nil
}
