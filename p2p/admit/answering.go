package admit

import (
	"errors"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
)

// ErrBusy says that a gate has no place.
var ErrBusy = errors.New("too many streams at once")

// largeAnswer is the size above which an answer needs a place.
const largeAnswer = 64 << 10

// Answering returns s with each large write in a place of the gate. A write without one returns ErrBusy.
func (g *Gate) Answering(s network.Stream) network.Stream { return answering{s, g} }

// answering is a stream on which the DHT answers. It holds an answer, of up to 4 MiB, until the peer
// has read it, so a large one needs a place in a gate.
type answering struct {
	network.Stream
	large *Gate
}

// Write implements io.Writer. The DHT hands it all but the first 4 KiB of an answer at once. It only
// fails, and leaves the reset to the DHT: a reset can wait for the peer, with the answer still held.
func (a answering) Write(p []byte) (int, error) {
	if len(p) <= largeAnswer {
		return a.Stream.Write(p)
	}
	t := &ticket{peer: a.Conn().RemotePeer(), source: SourceOfConn(a.Conn()), evict: func() { a.SetWriteDeadline(time.Now()) }}
	evicted, ok := a.large.enter(t)
	if !ok {
		return 0, ErrBusy
	}
	defer a.large.leave(t)
	if evicted != nil {
		evicted.evict()
	}
	return a.Stream.Write(p)
}
