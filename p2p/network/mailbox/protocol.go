package mailbox

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/p2p"
	"holdfast/p2p/rpc"
)

// Protocol is served by every node, to every peer.
const Protocol = "mailbox/1"

const (
	verbPut = "put"
	verbGet = "get"

	maxPart = MaxLetter + 256 // a letter with its signature
)

// ErrOld says that a node does not speak the protocol.
var ErrOld = errors.New("the node runs an older holdfast, which has no mailbox")

// refusals is the table of docs/spec/mailbox.md.
var refusals = rpc.NewRefusals(
	rpc.Row{Number: 10, Err: ErrLetter},
	rpc.Row{Number: 11, Err: ErrLife},
	rpc.Row{Number: 12, Err: ErrSlotFull},
	rpc.Row{Number: 13, Err: ErrFull},
	rpc.Row{Number: 14, Err: ErrStorage},
)

type request struct {
	Verb   string          `cbor:"verb"`
	Slot   ident.PublicKey `cbor:"slot,omitzero"`
	Letter ident.Signed    `cbor:"letter,omitzero"`
}

type answer struct {
	Status uint64   `cbor:"status"`
	Parts  []uint64 `cbor:"parts,omitempty"`
}

// Serve answers all peers. SubnetOf names the subnet from which a peer is connected.
func Serve(r rpc.Registrar, s *Store, subnetOf func(ident.PublicKey) string) {
	gate := rpc.NewGate(rpc.Limits{PeerRequests: 8, Requests: 128, PeerBytes: 2 << 20, Bytes: 16 << 20})
	turns := rpc.NewTurns(1)
	serve := func(ctx context.Context, x *rpc.Exchange, frame []byte) error {
		var q request
		if err := wire.Decode(frame, &q); err != nil {
			return fmt.Errorf("%w: %w", rpc.ErrBadRequest, err)
		}
		if err := x.Work(ctx, turns); err != nil {
			return err
		}
		switch q.Verb {
		case verbPut:
			if err := s.Put(q.Letter, subnetOf(x.Peer())); err != nil {
				return err
			}
			return x.Answer(answer{})
		case verbGet:
			return sendLetters(x, s.Get(q.Slot))
		}
		return fmt.Errorf("%w: unknown verb", rpc.ErrBadRequest)
	}
	r.Handle(Protocol, func(ctx context.Context, st rpc.Stream) { gate.Serve(ctx, st, refusals, serve) })
}

func sendLetters(x *rpc.Exchange, letters []ident.Signed) error {
	if err := x.Hold(int64(len(letters)) * maxPart); err != nil {
		return err
	}
	var parts [][]byte
	for _, l := range letters {
		parts = append(parts, wire.MustEncode(l))
	}
	return x.Answer(answer{Parts: rpc.Lengths(parts)}, parts...)
}

// Client asks nodes. It keeps no stream open, and is safe for concurrent use.
type Client struct{ Opener rpc.Opener }

func (c Client) ask(ctx context.Context, node ident.PublicKey, q request) (parts [][]byte, err error) {
	pool := rpc.PoolTo(c.Opener, node, Protocol, rpc.Limits{}, nil)
	defer pool.Close()
	err = pool.Do(ctx, func(call *rpc.Call) error {
		var a answer
		err := call.Ask(refusals, q, &a)
		if err == nil {
			parts, err = call.Parts(a.Parts, rpc.Bounds{Count: PerSlot, Each: maxPart, Total: PerSlot * maxPart})
		}
		return err
	})
	if errors.Is(err, p2p.ErrNotFound) && !errors.Is(err, p2p.ErrUnreachable) {
		err = ErrOld
	}
	return parts, err
}

// Put returns nil once the node says that it has the letter on disk.
func (c Client) Put(ctx context.Context, node ident.PublicKey, letter ident.Signed) error {
	_, err := c.ask(ctx, node, request{Verb: verbPut, Letter: letter})
	return err
}

// Get returns the letters that a node has in a slot. Each is signed by the slot's key; the node may withhold some.
func (c Client) Get(ctx context.Context, node, slot ident.PublicKey) ([]ident.Signed, error) {
	parts, err := c.ask(ctx, node, request{Verb: verbGet, Slot: slot})
	if err != nil {
		return nil, err
	}
	letters := make([]ident.Signed, len(parts))
	for i, p := range parts {
		if err := wire.Decode(p, &letters[i]); err != nil {
			return nil, fmt.Errorf("%w: %w", rpc.ErrProtocol, err)
		}
		if l, err := Verify(letters[i]); err != nil || l.Slot != slot {
			return nil, fmt.Errorf("%w: it sent a letter that is not of this slot", rpc.ErrProtocol)
		}
	}
	return letters, nil
}
