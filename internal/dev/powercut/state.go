package powercut

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// change is a part of an event that one flush saves: an entry of a folder, a write, or a new size.
type change struct {
	step Step // the two halves of a rename have the same
	of   *file

	name  string
	child *file // nil removes the name

	offset int64
	data   []byte // nil sets the size to offset
}

// file is a file, a folder or a symbolic link.
type file struct {
	attributes
	target  string
	entries map[string]*file // as running programs see them
	saved   []change
}

// state is a disk at one step.
type state struct {
	step      Step
	files     map[fileID]*file
	unflushed []change
	saves     int // counts the changes that were flushed
}

func newState() *state {
	root := &file{attributes: attributes{Mode: fs.ModeDir | 0o700}, entries: map[string]*file{}}
	return &state{files: map[fileID]*file{rootID: root}}
}

func (s *state) apply(e event) {
	s.step++
	f := s.files[e.File]
	switch e.Op {
	case opCreate:
		s.files[e.File] = &file{attributes: e.Attr, target: string(e.Data), entries: map[string]*file{}}
		s.setEntry(e.To, s.files[e.File])
	case opLink:
		s.setEntry(e.To, f)
	case opRemove:
		s.setEntry(e.From, nil)
	case opRename, opExchange:
		moved, replaced := s.lookUp(e.From), s.lookUp(e.To)
		if e.Op == opRename {
			replaced = nil
		}
		s.setEntry(e.To, moved)
		s.setEntry(e.From, replaced)
	case opWrite, opTruncate:
		f.Modified = e.Attr.Modified
		s.unflushed = append(s.unflushed, change{step: s.step, of: f, offset: e.Offset, data: e.Data})
	case opSetAttr:
		f.attributes = e.Attr
	case opFlush, opFlushAll:
		s.flush(f)
	}
}

func (s *state) lookUp(at entry) *file { return s.files[at.Folder].entries[at.Name] }

func (s *state) setEntry(at entry, child *file) {
	folder := s.files[at.Folder]
	folder.entries[at.Name] = child
	s.unflushed = append(s.unflushed, change{step: s.step, of: folder, name: at.Name, child: child})
}

// flush saves the changes of one file, or of all if f is nil.
func (s *state) flush(f *file) {
	s.unflushed = slices.DeleteFunc(s.unflushed, func(c change) bool {
		if f != nil && c.of != f {
			return false
		}
		c.of.saved = append(c.of.saved, c)
		s.saves++
		return true
	})
}

// fingerprint is the same for two cuts that keep the same changes.
func (s *state) fingerprint(kept []change) string {
	var text strings.Builder
	fmt.Fprint(&text, s.saves)
	for _, c := range kept {
		fmt.Fprintf(&text, " %d:%d+%d", c.step, c.offset, len(c.data))
	}
	return text.String()
}
