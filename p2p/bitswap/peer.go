package bitswap

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/ipfs/boxo/bitswap/message"
	pb "github.com/ipfs/boxo/bitswap/message/pb"
	"github.com/ipfs/go-cid"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/multiformats/go-multistream"
)

const (
	protocolID = "/ipfs/bitswap/1.2.0"
	maxWants   = 256 // at a time; Kubo drops those above 1,024
)

// Peer is one origin, for one goroutine at a time. It must be closed.
type Peer struct {
	id     peer.ID
	addrs  []ma.Multiaddr
	client netip.Addr
	stall  time.Duration

	conn     transport.CapableConn // nil before the first Fetch
	wants    network.MuxedStream
	messages chan message.BitSwapMessage
	ended    chan struct{} // closed when the connection has ended
	readers  sync.WaitGroup
}

// Fetch calls got with each wanted block that the peer has. It dials the first time.
func (p *Peer) Fetch(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) error {
	err := p.connect(ctx)
	for some := range slices.Chunk(want, maxWants) {
		if err == nil {
			err = p.exchange(ctx, some, got)
		}
	}
	if err != nil {
		return fmt.Errorf("origin %s: %w", p.id, err)
	}
	return nil
}

// Close ends the connection.
func (p *Peer) Close() {
	if p.conn != nil {
		_ = p.conn.Close()
		p.readers.Wait()
	}
}

func (p *Peer) connect(ctx context.Context) (err error) {
	if p.conn != nil {
		return nil
	}
	if p.conn, err = p.dial(ctx); err != nil {
		return err
	}
	p.messages, p.ended = make(chan message.BitSwapMessage), make(chan struct{})
	p.readers.Go(p.accept)
	return nil
}

// accept takes the streams on which the peer answers: Bitswap does not answer on the stream of the question.
func (p *Peer) accept() {
	defer close(p.ended)
	turns := make(chan struct{}, maxStreams)
	protocols := multistream.NewMultistreamMuxer[string]()
	protocols.AddHandler(protocolID, nil)
	for {
		s, err := p.conn.AcceptStream()
		if err != nil {
			return
		}
		select {
		case turns <- struct{}{}:
		default:
			_ = s.Reset()
			continue
		}
		p.readers.Go(func() {
			if _, _, err := protocols.Negotiate(s); err == nil {
				p.read(s)
			}
			<-turns
			_ = s.Close()
		})
	}
}

func (p *Peer) read(s network.MuxedStream) {
	for r := bufio.NewReader(s); ; {
		m, _, err := message.FromNet(r) // at most 4 MiB; it computes each block's CID from its bytes
		if err != nil {
			return
		}
		select {
		case p.messages <- m:
		case <-p.ended:
			return
		}
	}
}

func (p *Peer) ask(ctx context.Context, want []cid.Cid) (err error) {
	// Closing the connection is what ends a blocked write.
	ctx, cancel := context.WithTimeout(ctx, p.stall)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = p.conn.Close() })()
	if p.wants == nil {
		if p.wants, err = p.conn.OpenStream(ctx); err != nil {
			return err
		}
		if err := multistream.SelectProtoOrFail(protocolID, p.wants); err != nil {
			return err
		}
	}
	m := message.New(false)
	for i, c := range want {
		m.AddEntry(c, int32(len(want)-i), pb.Message_Wantlist_Block, true)
	}
	return m.ToNetV1(p.wants)
}

func (p *Peer) exchange(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) error {
	if err := p.ask(ctx, want); err != nil {
		return fmt.Errorf("ask for blocks with Bitswap 1.2: %w", err)
	}
	return p.await(ctx, want, got)
}

func (p *Peer) await(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) error {
	open := map[string]bool{}
	for _, c := range want {
		open[string(c.Hash())] = true
	}
	stall := time.NewTimer(p.stall)
	defer stall.Stop()
	for len(open) > 0 {
		select {
		case m := <-p.messages:
			before := len(open)
			if err := settle(open, m, got); err != nil {
				return err
			}
			if len(open) < before {
				stall.Reset(p.stall)
			}
		case <-stall.C:
			return fmt.Errorf("it has sent no wanted block for %s", p.stall)
		case <-p.ended:
			return errors.New("it has closed the connection")
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// settle removes from the open multihashes those that a message answers.
func settle(open map[string]bool, m message.BitSwapMessage, got func(cid.Cid, []byte) error) error {
	for _, b := range m.Blocks() {
		if hash := string(b.Cid().Hash()); open[hash] {
			delete(open, hash)
			if err := got(b.Cid(), b.RawData()); err != nil {
				return err
			}
		}
	}
	for _, c := range m.DontHaves() {
		delete(open, string(c.Hash()))
	}
	return nil
}
