package shardrpc

import (
	"io"
	"math"
	"sync"
	"time"

	"holdfast/internal/pace"
	"holdfast/p2p/rpc"
)

// loan lets a node copy a caller's bytes until the caller takes them back. It stands for the connection in the
// caller's meter, so a seat with a slow disk shows progress as it does on a stream.
type loan struct {
	io.Writer // is never written to; a meter takes only streams

	mu    sync.Mutex // is held only for a copy
	bytes []byte
	read  int
	ended bool
}

var _ pace.Connection = (*loan)(nil)

func (l *loan) Read(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended {
		return 0, rpc.ErrBroken
	}
	if l.read == len(l.bytes) {
		return 0, io.EOF
	}
	n := copy(p, l.bytes[l.read:])
	l.read += n
	return n, nil
}

// end takes the bytes back. The caller may then change them.
func (l *loan) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.bytes = nil
	l.ended = true
}

// Moved implements pace.Connection.
func (l *loan) Moved() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return int64(l.read)
}

// Written implements pace.Connection.
func (l *loan) Written() int64 { return l.Moved() }

// IsNear implements pace.Connection.
func (l *loan) IsNear() bool { return true }

// Idle implements pace.Connection. No other transfer shares a loan, so the meter's own time decides.
func (l *loan) Idle() (sending, receiving time.Duration) { return math.MaxInt64, math.MaxInt64 }
