package restorer

import (
	"context"
	"errors"
	"fmt"
	"os"

	"holdfast/seal"
	"holdfast/snapshot"
)

// This file holds the rule of what a restore takes from the file that it replaces.
//
// SPEC: Each chunk is checked against its ID when it is taken, and is fetched if it does not match.

const (
	// fetchAtOnce is how many lacking chunks one call asks of the source.
	fetchAtOnce = 1024
	// mostMisses is how many chunks may be gone from their places before the older file is given up.
	mostMisses = 16
)

// errMissed says that a chunk is no longer where it was found.
var errMissed = errors.New("the older file has changed")

// reusing is the Source of one file. It gives the chunks that the older file has from there, and fetches the others.
type reusing struct {
	snapshot.Source
	keys   *seal.Keys
	file   *os.File
	older  *olderChunks
	buf    []byte
	misses int
	reused int64 // bytes
}

// sourceOf returns where a job's chunks come from. Done returns how many bytes the older file has given, and closes it.
func (r *restoring) sourceOf(ctx context.Context, j *restoreJob) (src snapshot.Source, done func() (reused int64)) {
	r.searchOlder(ctx, j)
	var file *os.File
	if j.older.size() > 0 {
		file = j.openFound()
	}
	if file == nil {
		return r.src, func() int64 { return 0 }
	}
	s := &reusing{Source: r.src, keys: r.options.Reuse, file: file, older: j.older}
	return s, func() int64 { file.Close(); return s.reused }
}

// Chunks implements Source. If it fails for a chunk, f has got all those before it.
func (s *reusing) Chunks(ctx context.Context, rows []byte, f func(i int, plain []byte) error) error {
	d := &delivery{rows: rows, f: f}
	for !d.isComplete() {
		err := s.giveHeld(ctx, d)
		if err == nil && !d.isComplete() {
			err = s.fetch(ctx, d)
		}
		if err != nil && !errors.Is(err, errMissed) {
			return err
		}
	}
	return nil
}

// giveHeld delivers chunks from the older file, up to the first that it lacks.
func (s *reusing) giveHeld(ctx context.Context, d *delivery) error {
	for !d.isComplete() {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		row := snapshot.RowAt(d.rows, d.next)
		found, pairs := s.older.find(row.ID)
		if found == nil {
			return nil
		}
		plain := pieceData{s.file, pairs}.chunk(s.keys, row, found.at, &s.buf)
		if plain == nil {
			s.forget(found)
			return errMissed
		}
		if err := d.give(plain); err != nil {
			return err
		}
		s.reused += row.Length
	}
	return nil
}

func (s *reusing) forget(missed *locatedChunk) {
	missed.at = -1
	s.misses++
	if s.misses >= mostMisses {
		s.older = &olderChunks{}
	}
}

// fetch delivers the next lacking chunks, and those of the older file between them. It asks for many at once,
// so that the source can read ahead. A miss ends the call, because the source must not be asked from within it.
func (s *reusing) fetch(ctx context.Context, d *delivery) error {
	var lacking []byte
	for i := d.next; i < len(d.rows)/snapshot.RowSize && len(lacking) < fetchAtOnce*snapshot.RowSize; i++ {
		if row := snapshot.RowAt(d.rows, i); !s.older.has(row.ID) {
			lacking = snapshot.AppendRow(lacking, row)
		}
	}
	left := len(lacking) / snapshot.RowSize
	err := s.Source.Chunks(ctx, lacking, func(_ int, plain []byte) error {
		if left == 0 {
			return fmt.Errorf("%w: more data than the node says", snapshot.ErrContent)
		}
		left--
		if err := d.give(plain); err != nil || left == 0 {
			return err
		}
		return s.giveHeld(ctx, d)
	})
	if err == nil && left > 0 {
		return fmt.Errorf("%w: less data than the node says", snapshot.ErrContent)
	}
	return err
}

// delivery is one call of Chunks.
type delivery struct {
	rows []byte
	f    func(i int, plain []byte) error
	next int
}

func (d *delivery) isComplete() bool { return d.next >= len(d.rows)/snapshot.RowSize }

func (d *delivery) give(plain []byte) error {
	d.next++
	return d.f(d.next-1, plain)
}

// countReused adds to Summary.Reused.
func (r *restoring) countReused(n int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sum.Reused += n
}
