package direct

import (
	"encoding/binary"
	"errors"
	"net"
	"sync"
)

// This file keeps a peer from filling a window with tiny frames, each of which takes yamux some 30 bytes to hold.
//
// SPEC: Each data frame costs one credit of at most 4,096. A peer earns one for every 256 bytes of data, and eight for every stream.

const (
	maxCredit      = 4096
	bytesPerCredit = 256
	streamCredit   = 8

	headerSize = 12 // version, type, flags, stream and length
	dataFrame  = 0
)

var errTinyFrames = errors.New("the peer sends its data in too many frames")

// frameGuard follows the frames that are read, and fails once the peer has no credit left.
type frameGuard struct {
	net.Conn
	header []byte // what has arrived of the next one
	data   int64  // bytes before the next header

	mu   sync.Mutex
	debt int64
}

// spend takes a negative number for what is earned, and reports whether there was credit.
func (g *frameGuard) spend(credits int64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.debt = max(g.debt+credits, 0)
	return g.debt <= maxCredit
}

func (g *frameGuard) Read(p []byte) (int, error) {
	n, err := g.Conn.Read(p)
	for rest := p[:n]; len(rest) > 0; {
		skipped := min(g.data, int64(len(rest)))
		g.data, rest = g.data-skipped, rest[skipped:]
		taken := min(headerSize-len(g.header), len(rest))
		g.header, rest = append(g.header, rest[:taken]...), rest[taken:]
		if len(g.header) == headerSize && !g.admit() {
			return 0, errTinyFrames
		}
	}
	return n, err
}

// admit consumes a whole header.
func (g *frameGuard) admit() bool {
	kind, length := g.header[1], int64(binary.BigEndian.Uint32(g.header[8:]))
	g.header = g.header[:0]
	if kind != dataFrame {
		return true
	}
	g.data = length
	return g.spend(1 - length/bytesPerCredit)
}
