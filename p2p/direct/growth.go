package direct

import (
	"errors"
	"sync/atomic"

	"github.com/libp2p/go-yamux/v5"
)

// This file limits how far the windows of one session grow together.

var errNoRoom = errors.New("the session's windows are large enough")

// growth is what one stream has added to its first window. Yamux reserves that one first, which is never refused.
type growth struct {
	session *atomic.Int64
	own     atomic.Int64
	isOpen  bool
}

func newGrowth() func() (yamux.MemoryManager, error) {
	session := new(atomic.Int64)
	return func() (yamux.MemoryManager, error) { return &growth{session: session}, nil }
}

func (g *growth) ReserveMemory(size int, _ uint8) error {
	if !g.isOpen {
		g.isOpen = true
		return nil
	}
	if g.session.Add(int64(size)) > maxGrowth {
		g.session.Add(-int64(size))
		return errNoRoom
	}
	g.own.Add(int64(size))
	return nil
}

// ReleaseMemory is not called: a window does not shrink.
func (g *growth) ReleaseMemory(int) {}

func (g *growth) Done() { g.session.Add(-g.own.Swap(0)) }
