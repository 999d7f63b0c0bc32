package p2p

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/libp2p/go-libp2p/core/network"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/wire"
)

// How long a message of the DHT may be: a question, a record with what is around it, an answer.
const (
	maxQuestion = 16 << 10
	maxBrought  = maxVaultHint + 64<<10
	maxAnswered = network.MessageSizeMax
)

// What is read of the peers that a message names.
const (
	peersInAnswer  = maxVisits + 64 // providers, and the closer peers before them
	peersInRequest = 1              // a provider announces itself
	addrsOfPeer    = 64
	addrsInMessage = 1 << 14
	minPeerID      = 34 // a SHA-256 multihash; the DHT refuses a whole message for shorter ones
	maxPeerID      = 64
)

// Tags in kad-dht's protocol buffers: of a message, and of a peer in it.
const (
	closerTag   = 8<<3 | withLength
	providerTag = 9<<3 | withLength
	idTag       = 1<<3 | withLength
	addrTag     = 2<<3 | withLength

	withNumber = 0
	withLength = 2
)

// trimmed is a stream of the DHT that hands on each message when all of it has come, with no more
// peers than are of use. The DHT makes room for a length as soon as it reads it, and takes
// some 200 bytes for a peer that is two bytes long.
type trimmed struct {
	network.Stream
	limit func() int // asked anew for each message
	peers int

	in   *bufio.Reader
	rest []byte // of the message that is being handed on
}

func newTrimmed(s network.Stream, peers int, limit func() int) *trimmed {
	return &trimmed{Stream: s, limit: limit, peers: peers, in: bufio.NewReader(s)}
}

// Read implements io.Reader.
func (t *trimmed) Read(p []byte) (int, error) {
	if len(t.rest) == 0 {
		if err := t.next(); err != nil {
			return 0, err
		}
	}
	n := copy(p, t.rest)
	if t.rest = t.rest[n:]; len(t.rest) == 0 {
		t.rest = nil // an idle stream holds nothing
	}
	return n, nil
}

// next reads a message. io.EOF stays bare.
func (t *trimmed) next() error {
	if _, err := t.in.Peek(1); err != nil { // the limit is that of when the message begins
		return err
	}
	m, err := wire.ReadFrame(t.in, t.limit())
	if errors.Is(err, wire.ErrTooLong) || errors.Is(err, wire.ErrMalformed) {
		t.ResetWithError(network.StreamResourceLimitExceeded)
	}
	if err == nil {
		m, err = trim(m, t.peers)
	}
	if err != nil {
		return fmt.Errorf("read message of the DHT: %w", err)
	}
	t.rest = wire.AppendFrame(nil, m)
	return nil
}

// trim leaves the first peers of a message. It refuses none for having more: strangers can make an
// honest node name many.
//
// SPEC: Of an answer the first 2,112 peers and 16,384 addresses are read, and of a request one peer.
func trim(m []byte, peers int) (out []byte, err error) {
	addrs := addrsInMessage
	for len(m) > 0 {
		f, err := cutField(m)
		if err != nil {
			return nil, err
		}
		m = m[len(f.whole):]
		switch {
		case f.tag != closerTag && f.tag != providerTag:
			out = append(out, f.whole...)
		case peers > 0 && addrs > 0:
			one, read, err := trimPeer(f.value, min(addrs, addrsOfPeer))
			if err != nil {
				return nil, err
			}
			peers, addrs = peers-1, addrs-read
			if one != nil {
				out = wire.AppendFrame(append(out, byte(f.tag)), one)
			}
		}
	}
	return out, nil
}

// trimPeer leaves a peer's name and those of its first addresses that a node may claim, and says how
// many it has read. It leaves nothing of a peer without a possible name.
func trimPeer(m []byte, addrs int) (out []byte, read int, err error) {
	isNamed := false
	for len(m) > 0 {
		f, err := cutField(m)
		if err != nil {
			return nil, 0, err
		}
		m = m[len(f.whole):]
		switch {
		case f.tag == idTag && len(f.value) >= minPeerID && len(f.value) <= maxPeerID:
			out, isNamed = append(out, f.whole...), true
		case f.tag == addrTag && len(f.value) <= maxAddrLen && read < addrs:
			read++
			if a, err := ma.NewMultiaddrBytes(f.value); err == nil && isClaimable(a) {
				out = append(out, f.whole...)
			}
		}
	}
	if !isNamed {
		return nil, read, nil
	}
	return out, read, nil
}

// field is one of a protocol buffer.
type field struct {
	tag          uint64
	whole, value []byte
}

// cutField returns the first field of m. The DHT has only numbers and what has a length.
func cutField(m []byte) (field, error) {
	tag, n := binary.Uvarint(m)
	if n <= 0 {
		return field{}, wire.ErrMalformed
	}
	number, more := binary.Uvarint(m[n:])
	switch n += more; {
	case more <= 0:
	case tag&7 == withNumber:
		return field{tag: tag, whole: m[:n]}, nil
	case tag&7 == withLength && number <= uint64(len(m)-n):
		end := n + int(number)
		return field{tag, m[:end], m[n:end]}, nil
	}
	return field{}, wire.ErrMalformed
}
