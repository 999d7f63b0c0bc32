package gateway

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"
)

// A frame of the control channel is a length of four bytes, and that many bytes.
const (
	maxFrame    = 64 << 20
	outputFrame = 256 << 10
)

func writeFrame(w io.Writer, p []byte) error {
	if _, err := w.Write(binary.BigEndian.AppendUint32(nil, uint32(len(p)))); err != nil {
		return err
	}
	_, err := w.Write(p)
	return err
}

func readFrame(r io.Reader) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(head[:])
	if size > maxFrame {
		return nil, fmt.Errorf("a message has %d bytes, and the limit is %d", size, maxFrame)
	}
	p := make([]byte, size)
	_, err := io.ReadFull(r, p)
	return p, err
}

// frames sends a task's output at once. It writes no empty frame.
type frames struct {
	to    io.Writer
	flush func() error
}

func (f frames) Write(p []byte) (n int, err error) {
	for piece := range slices.Chunk(p, outputFrame) {
		if err := writeFrame(f.to, piece); err != nil {
			return n, err
		}
		n += len(piece)
	}
	return n, f.flush()
}
