package tablestore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/internal/ident"
)

// kept is a set of rows that a commit without an epoch keeps by itself.
type kept struct {
	Chunks []byte      `cbor:"chunks"` // of a run
	Logs   []closedLog `cbor:"logs"`   // that the run and its rows name
}

// Keep makes a commit for each set of rows, which were read from this Store. Such a commit keeps the rows and their
// content after all other commits have gone, and little else. It is meant to be held. With an error Keep returns those that it has made.
func (s *Store) Keep(ctx context.Context, sets [][]table.Row) (made []Commit, err error) {
	e, err := s.writing()
	if err != nil {
		return nil, err
	}
	if _, err := s.Commit(ctx); err != nil { // only a closed log has a size
		return nil, err
	}
	runs, sets := make([]*upload, len(sets)), slices.Clone(sets)
	for i := range sets {
		content := e.newCopies(journal.RoomForRows)
		defer content.Close()
		if sets[i], err = content.isolate(ctx, sets[i]); err != nil {
			return nil, err
		}
		runs[i] = &upload{store: s, epoch: e, room: journal.RoomForVital}
		defer runs[i].Close()
		if err := e.journal.Alone(ctx, func(ctx context.Context) error { return addRows(ctx, runs[i], sets[i]) }); err != nil {
			return nil, refused(err)
		}
		if err := e.pace(ctx); err != nil {
			return nil, err
		}
	}
	// SPEC: The ordinary commit just before it stores the run.
	if _, err := s.Commit(ctx); err != nil {
		return nil, err
	}
	for i, rows := range sets {
		err := e.beside(ctx, func(ctx context.Context) error {
			c, err := e.keep(ctx, runs[i].placed(), rows)
			if err == nil {
				made = append(made, c)
			}
			return err
		})
		if err != nil {
			return made, err
		}
	}
	return made, nil
}

func addRows(ctx context.Context, u *upload, rows []table.Row) error {
	var chunk []byte
	for i, row := range rows {
		if chunk = appendChange(chunk, &change{Row: row}); len(chunk) >= runChunk || i == len(rows)-1 {
			if err := u.Add(ctx, chunk); err != nil {
				return err
			}
			chunk = chunk[:0]
		}
	}
	return nil
}

func (e *epoch) keep(ctx context.Context, run []table.Chunk, rows []table.Row) (Commit, error) {
	named := map[uint64]bool{}
	for _, row := range append(slices.Clip(rows), table.Row{Chunks: run}) {
		for _, c := range row.Chunks {
			named[c.Log] = true
		}
	}
	k := &kept{Chunks: appendChunks(nil, run)}
	for _, number := range slices.Sorted(maps.Keys(named)) {
		l, ok := e.store.closedLog(number)
		if !ok {
			return Commit{}, fmt.Errorf("%w: log %d is in no commit", table.ErrUnavailable, number)
		}
		k.Logs = append(k.Logs, l)
	}
	return e.aside(ctx, k.Logs, k)
}

// Choose decides about a row that a commit keeps, in view of those chosen so far. It returns the row to store, or one
// without a key. An error passes over the rest of that commit.
type Choose func(chosen table.View, from Commit, row table.Row) (table.Row, error)

// OpenKept makes a table of rows that the commits of Keep have, oldest commit first. Unless only is nil, it opens no
// other commits than those. Complete is false if one of them could not be read.
func OpenKept(ctx context.Context, commits Commits, dir string, only func(ident.CID) bool, choose Choose) (*Snapshot, error) {
	return withSnapshot(ctx, commits, dir, func(s *Snapshot, el election) error {
		if err := s.rebuild(ctx, emptyHead(), nil); err != nil {
			return err
		}
		s.Complete = el.Proven
		line, numbers := newTimeline(s.manifests, el.Standing), map[ident.CID]uint64{}
		for _, c := range line.commits {
			if c.Released || only != nil && !only(c.Entry) || ctx.Err() != nil {
				continue
			}
			h, err := line.state(ctx, c)
			if err == nil && h.Kept != nil {
				s.Commit, err = c, s.addKept(ctx, h, numbers, choose)
			}
			s.Complete = s.Complete && err == nil
		}
		return ctx.Err()
	})
}

// OpenEmpty returns a table without rows. It stands in for one that cannot be read, where holds may still be.
func OpenEmpty(ctx context.Context, commits Commits, dir string) (*Snapshot, error) {
	return OpenKept(ctx, commits, dir, func(ident.CID) bool { return false }, nil)
}

// addKept gives each segment a number of its own: after a takeover at a named time, one number may name two logs.
func (s *Snapshot) addKept(ctx context.Context, h head, numbers map[ident.CID]uint64, choose Choose) error {
	renamed := map[uint64]uint64{}
	for _, l := range h.Kept.Logs {
		if !l.valid() {
			return ErrMalformed
		}
		number, known := numbers[l.Segment]
		if !known {
			number = uint64(len(numbers)) + 1
			numbers[l.Segment] = number
			s.remember(closedLog{number, l.Segment, l.K, l.N, l.Size})
		}
		renamed[l.Number] = number
	}
	rename := func(chunks []table.Chunk) (err error) {
		for i, c := range chunks {
			if chunks[i].Log = renamed[c.Log]; chunks[i].Log == 0 {
				err = ErrMalformed
			}
		}
		return err
	}
	chunks, err := run{Chunks: h.Kept.Chunks}.chunks()
	if err := errors.Join(err, rename(chunks)); err != nil {
		return err
	}
	return s.Read(ctx, chunks, func(_ int, plain []byte) error {
		changes, err := parseRun(slices.Clone(plain), 0)
		for _, c := range changes {
			if err == nil {
				err = rename(c.Chunks)
			}
			if err == nil && !c.gone {
				err = s.addChosen(ctx, h.Commit, c.Row, choose)
			}
		}
		return err
	})
}

func (s *Snapshot) addChosen(ctx context.Context, from Commit, row table.Row, choose Choose) error {
	err := s.View(ctx, func(v table.View) (err error) {
		row, err = choose(v, from, row)
		return err
	})
	if err != nil || row.Key == nil {
		return err
	}
	at := s.local.durable.Load()
	return s.applyAll([]transaction{{number: at.Number + 1, changes: []*change{{Row: row, number: at.Number + 1}}}}, at.At)
}
