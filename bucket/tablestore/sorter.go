package tablestore

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"io"
	"os"
	"slices"

	"holdfast/internal/system/linkguard"
)

const (
	sortMemory = 8 << 20  // bytes of changes that are sorted together
	sortBuffer = 16 << 10 // for each part of the file
)

// sorter orders any number of changes by key, and those of one key as they were added. Its file has sorted parts, in
// which each change is a length (4) and a checked value. It must be closed. After an error it returns only that.
type sorter struct {
	file   *os.File
	memory int
	err    error

	data    []byte
	entries []sortEntry
	size    int64       // of the file
	parts   []*sortPart // those with changes left, by the change that comes next
}

// sortEntry has offsets in sorter.data.
type sortEntry struct{ start, key, keyEnd, end uint32 }

type sortPart struct {
	*bufio.Reader
	offset int64
	head   *change
}

// newSorter overwrites the file that a killed process may have left.
func newSorter(path string, memory int) (*sorter, error) {
	f, err := linkguard.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	return &sorter{file: f, memory: memory}, err
}

func (s *sorter) close() {
	_ = s.file.Close() // its content is not wanted
	_ = linkguard.Remove(s.file.Name())
}

// add copies a change.
func (s *sorter) add(c *change) error {
	start := len(s.data)
	s.data = binary.BigEndian.AppendUint64(append(s.data, make([]byte, 4+checksumSize)...), c.number)
	key := len(binary.AppendUvarint(s.data, uint64(len(c.Key))))
	s.data = appendChange(s.data, c)
	binary.BigEndian.PutUint32(s.data[start:], uint32(len(withChecksum(nil, s.data[start+4:]))))
	s.entries = append(s.entries, sortEntry{uint32(start), uint32(key), uint32(key + len(c.Key)), uint32(len(s.data))})
	if len(s.data) >= s.memory {
		s.spill()
	}
	return s.err
}

// spill makes a part of the changes in memory.
func (s *sorter) spill() {
	w, size := bufio.NewWriterSize(s.writer(), sortBuffer), int64(len(s.data))
	s.writeSorted(w)
	s.err = cmp.Or(s.err, w.Flush())
	s.enter(&sortPart{Reader: bufio.NewReaderSize(io.NewSectionReader(s.file, s.size, size), sortBuffer), offset: s.size})
	s.data, s.entries, s.size = s.data[:0], s.entries[:0], s.size+size
}

// finish makes the last part, which stays in memory. So a few changes need no room on the disk.
func (s *sorter) finish() {
	part := bytes.NewBuffer(make([]byte, 0, len(s.data)))
	s.writeSorted(part)
	s.enter(&sortPart{Reader: bufio.NewReader(part), offset: s.size})
	s.data, s.entries = nil, nil
}

func (s *sorter) writeSorted(buffer io.Writer) {
	slices.SortFunc(s.entries, func(a, b sortEntry) int {
		return cmp.Or(bytes.Compare(s.data[a.key:a.keyEnd], s.data[b.key:b.keyEnd]), cmp.Compare(a.start, b.start))
	})
	for _, e := range s.entries {
		_, _ = buffer.Write(s.data[e.start:e.end]) // a buffer that can fail keeps its error
	}
}

// enter reads a part's next change, and gives the part its place among the others.
func (s *sorter) enter(p *sortPart) {
	if _, err := p.Peek(1); err == io.EOF || s.err != nil {
		return
	}
	if p.head, s.err = p.read(); s.err != nil {
		return
	}
	i, _ := slices.BinarySearchFunc(s.parts, p, func(a, b *sortPart) int {
		return cmp.Or(bytes.Compare(a.head.Key, b.head.Key), cmp.Compare(a.offset, b.offset))
	})
	s.parts = slices.Insert(s.parts, i, p)
}

func (p *sortPart) read() (*change, error) {
	length, err := p.Peek(4)
	if err != nil {
		return nil, err
	}
	framed := make([]byte, 4+min(binary.BigEndian.Uint32(length), sortMemory)) // a wrong length fails the checksum
	if _, err := io.ReadFull(p, framed); err != nil {
		return nil, err
	}
	number, encoded, err := splitStored(nil, framed[4:])
	if err != nil {
		return nil, err
	}
	return (&parser{rest: encoded}).change(number), nil
}

// drain calls f with the changes whose keys are below a key, or with all for nil. No add may follow.
func (s *sorter) drain(below []byte, f func(*change) error) error {
	return s.drainUntil(func(key []byte) bool { return below != nil && bytes.Compare(key, below) >= 0 }, f)
}

// drainUntil is drain for the changes before the first key at which it is told to stop.
func (s *sorter) drainUntil(stop func(key []byte) bool, f func(*change) error) error {
	if len(s.entries) > 0 {
		s.finish()
	}
	for s.err == nil && len(s.parts) > 0 && !stop(s.parts[0].head.Key) {
		p := s.parts[0]
		s.err, s.parts = f(p.head), slices.Delete(s.parts, 0, 1)
		s.enter(p)
	}
	return s.err
}
