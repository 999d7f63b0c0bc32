package tablestore

import (
	"bufio"
	"errors"
	"io"
	"iter"
	"slices"

	"holdfast/bucket/table"
	"holdfast/internal/system/linkguard"
)

// Sorted keeps any number of rows in a temporary file. It must be closed.
type Sorted struct {
	sorter *sorter
	bounds []int64 // of the sorted parts, once reading has begun
}

// NewSorted makes its file in dir, or among the temporary files if that is empty.
func NewSorted(dir string) (*Sorted, error) {
	f, err := linkguard.CreateTemp(dir, "holdfast-changes-")
	if err != nil {
		return nil, err
	}
	return &Sorted{sorter: &sorter{file: f, memory: sortMemory}}, nil
}

// Add copies a row that is within a table's limits. It must not follow All.
func (s *Sorted) Add(row table.Row) error { return s.sorter.add(&change{Row: row}) }

// All yields the rows by key, and those of one key as they were added. Nothing follows an error.
func (s *Sorted) All() iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		err := s.reader().drain(nil, func(c *change) error {
			if !yield(c.Row, nil) {
				return errEnough
			}
			return nil
		})
		if err != nil && !errors.Is(err, errEnough) {
			yield(table.Row{}, err)
		}
	}
}

// reader returns a sorter that is at the beginning of each part.
func (s *Sorted) reader() *sorter {
	if s.bounds == nil {
		s.sorter.spill()
		s.bounds = []int64{s.sorter.size}
		for _, p := range s.sorter.parts {
			s.bounds = append(s.bounds, p.offset)
		}
		slices.Sort(s.bounds)
	}
	r := &sorter{err: s.sorter.err}
	for i, end := range s.bounds[1:] {
		part := io.NewSectionReader(s.sorter.file, s.bounds[i], end-s.bounds[i])
		r.enter(&sortPart{Reader: bufio.NewReaderSize(part, sortBuffer), offset: s.bounds[i]})
	}
	return r
}

// Close removes the file.
func (s *Sorted) Close() { s.sorter.close() }
