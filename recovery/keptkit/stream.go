package keptkit

import (
	"bytes"
	"errors"
	"io"
)

// ErrInStream says that a stream is the kit, and that no snapshot was made of it.
var ErrInStream = errors.New("the stream is this vault's recovery kit or a node's saved keys, which no backup stores; no snapshot was made")

// Guard returns a reader that ends with ErrInStream in place of io.EOF if the stream has been the kit.
func (m *Matcher) Guard(name string, stream io.Reader) io.Reader {
	return &guardedStream{kit: m, name: name, stream: stream}
}

type guardedStream struct {
	kit    *Matcher
	name   string
	stream io.Reader
	start  []byte // up to one byte more than a kit can have
}

func (g *guardedStream) Read(p []byte) (int, error) {
	n, err := g.stream.Read(p)
	g.start = append(g.start, p[:min(n, fileLimit+1-len(g.start))]...)
	if errors.Is(err, io.EOF) && g.kit.Matches(g.name, bytes.NewReader(g.start), int64(len(g.start))) {
		return n, ErrInStream
	}
	return n, err
}
