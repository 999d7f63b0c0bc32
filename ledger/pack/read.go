package pack

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
)

// ErrAbsent says that a pack has no file of some name.
var ErrAbsent = errors.New("the pack has no such file")

// Pack is an open pack. It is for one goroutine.
type Pack struct {
	// Spoilt says that only one copy of the head is intact. No file is lost by that: see Without.
	Spoilt bool

	from       io.ReaderAt
	head       head
	dictionary []byte // nil until a file is read
}

// Open reads both copies of the head from a file of some size. The error is ErrDamaged, unless a read has failed.
func Open(from io.ReaderAt, size int64) (*Pack, error) {
	first, errFirst := readHead(from, size, false)
	last, errLast := readHead(from, size, true)
	switch {
	case errFirst == nil:
		return &Pack{Spoilt: errLast != nil, from: from, head: first}, nil
	case errLast == nil:
		return &Pack{Spoilt: true, from: from, head: last}, nil
	case errors.Is(errFirst, ErrDamaged):
		return nil, errLast
	}
	return nil, errFirst
}

// readHead reads the copy at the start or at the end.
func readHead(from io.ReaderAt, size int64, last bool) (head, error) {
	at := int64(lengthAt)
	if last {
		at = max(0, size-4)
	}
	p, err := readAt(from, at, 4)
	if err != nil {
		return head{}, err
	}
	length := int64(binary.LittleEndian.Uint32(p))
	if length > min(size, maxHead) {
		return head{}, fmt.Errorf("%w: its head claims %d bytes", ErrDamaged, length)
	}
	if at = 0; last {
		at = size - length
	}
	if p, err = readAt(from, at, length); err != nil {
		return head{}, err
	}
	return parseHead(p)
}

// readAt always returns length bytes, with zeros beyond the end of the file.
func readAt(from io.ReaderAt, at, length int64) ([]byte, error) {
	p := make([]byte, length)
	_, err := from.ReadAt(p, at)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return p, err
}

// Names returns the names of the files, in their order.
func (p *Pack) Names() []Name {
	names := make([]Name, len(p.head.rows))
	for i, r := range p.head.rows {
		names[i] = r.name
	}
	return names
}

// Read returns a file. With an error other than ErrAbsent it still returns what can be made of it,
// at its true length, so that the copies of several disks can mend each other.
func (p *Pack) Read(name Name) ([]byte, error) {
	at := int64(p.head.length())
	for _, r := range p.head.rows {
		if r.name != name {
			at += int64(r.stored)
			continue
		}
		stream, err := readAt(p.from, at, int64(r.stored))
		if p.dictionary == nil {
			p.dictionary, _ = expand(p.head.dictionary, nil, maxDictionary) // each stream has its checksum
		}
		content, failed := expand(stream, p.dictionary, int64(r.size))
		if err == nil && (failed != nil || len(content) != int(r.size)) {
			err = fmt.Errorf("%w: %s cannot be read", ErrDamaged, name)
		}
		return append(content, make([]byte, int(r.size)-len(content))...), err
	}
	return nil, fmt.Errorf("%w: %s", ErrAbsent, name)
}

// expand returns at most limit bytes of a zlib stream; with an error, those before it.
func expand(stream, dictionary []byte, limit int64) ([]byte, error) {
	r, err := zlib.NewReaderDict(bytes.NewReader(stream), dictionary)
	if err != nil {
		return nil, err
	}
	out := bytes.NewBuffer(make([]byte, 0, limit+bytes.MinRead))
	if n, err := out.ReadFrom(io.LimitReader(r, limit+1)); n <= limit {
		return out.Bytes(), err
	}
	return out.Bytes()[:limit], ErrDamaged
}

// Without returns the pack without some files, and with two intact heads. The other files are
// copied as they are, damaged or not.
func (p *Pack) Without(names ...Name) ([]byte, error) {
	h, at := head{dictionary: p.head.dictionary}, int64(p.head.length())
	var streams []byte
	for _, r := range p.head.rows {
		if !slices.Contains(names, r.name) {
			stream, err := readAt(p.from, at, int64(r.stored))
			if err != nil {
				return nil, err
			}
			h.rows, streams = append(h.rows, r), append(streams, stream...)
		}
		at += int64(r.stored)
	}
	return h.around(streams), nil
}
