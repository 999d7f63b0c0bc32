package buckettree

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"iter"
	"slices"

	"holdfast/snapshot"
)

// folder gathers the entries of one directory. They come in the order of keys and leave in that of names,
// which differs, so they are sorted in runs on the spool.
type folder struct {
	part    string
	newest  snapshot.Time
	waiting []entry // files that a folder of the same part may still follow; each part begins with the one before
	pending []entry
	runs    []*io.SectionReader
}

// entry is a file or folder. While it waits, its name is the key's part.
type entry struct {
	name    []byte
	seconds int64
	nanos   int64
	size    int64  // negative for a folder
	content []byte // a file's rows, or a folder's tree object
	list    []byte
}

func (e *entry) bulk() int { return 100 + len(e.name) + len(e.content) + len(e.list) }

func (e *entry) appendTo(p []byte) []byte {
	for _, n := range []int64{e.seconds, e.nanos, e.size, int64(len(e.name)), int64(len(e.content)), int64(len(e.list))} {
		p = binary.AppendVarint(p, n)
	}
	return append(append(append(p, e.name...), e.content...), e.list...)
}

// readEntry reads what appendTo has written. It returns io.EOF at the end of a run.
func readEntry(r *bufio.Reader) (e entry, err error) {
	var name, content, list int64
	for _, n := range []*int64{&e.seconds, &e.nanos, &e.size, &name, &content, &list} {
		if *n, err = binary.ReadVarint(r); err != nil {
			return e, err
		}
	}
	if min(name, content, list) < 0 || max(name, content, list) > snapshot.MaxTree {
		return e, io.ErrUnexpectedEOF
	}
	p := make([]byte, name+content+list)
	_, err = io.ReadFull(r, p)
	e.name, e.content, e.list = p[:name], p[name:name+content], p[name+content:]
	return e, err
}

func byName(a, b entry) int { return bytes.Compare(a.name, b.name) }

// spill makes a run of the pending entries.
func (f *folder) spill(s *spool) error {
	if len(f.pending) == 0 {
		return nil
	}
	slices.SortFunc(f.pending, byName)
	start := s.size()
	var p []byte
	for i := range f.pending {
		p = f.pending[i].appendTo(p[:0])
		if _, err := s.add(p); err != nil {
			return err
		}
	}
	f.pending, f.runs = nil, append(f.runs, io.NewSectionReader(s, start, s.size()-start))
	return nil
}

// sorted yields all entries in the order of their names. Nothing follows an error.
func (f *folder) sorted() iter.Seq2[entry, error] {
	type head struct {
		entry
		next func() (entry, error)
	}
	return func(yield func(entry, error) bool) {
		var heads []*head // the least comes last
		advance := func(h *head) (err error) {
			if h.entry, err = h.next(); err == nil {
				i, _ := slices.BinarySearchFunc(heads, h, func(a, b *head) int { return byName(b.entry, a.entry) })
				heads = slices.Insert(heads, i, h)
			} else if err == io.EOF {
				return nil
			}
			return err
		}
		err := advance(&head{next: f.inMemory()})
		for i := 0; err == nil && i < len(f.runs); i++ {
			r := bufio.NewReader(f.runs[i])
			err = advance(&head{next: func() (entry, error) { return readEntry(r) }})
		}
		for err == nil && len(heads) > 0 {
			h := heads[len(heads)-1]
			if heads = heads[:len(heads)-1]; !yield(h.entry, nil) {
				return
			}
			err = advance(h)
		}
		if err != nil {
			yield(entry{}, err)
		}
	}
}

// inMemory returns the pending entries in order, one with each call, and then io.EOF.
func (f *folder) inMemory() func() (entry, error) {
	slices.SortFunc(f.pending, byName)
	rest := f.pending
	return func() (e entry, err error) {
		if len(rest) == 0 {
			return e, io.EOF
		}
		e, rest = rest[0], rest[1:]
		return e, nil
	}
}
