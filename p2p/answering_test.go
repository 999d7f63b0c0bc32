package p2p

import (
	"bufio"
	"bytes"
	"testing"
	"time"

	pb "github.com/libp2p/go-libp2p-kad-dht/pb"
	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/network"

	"holdfast/internal/wire"
)

// A ping comes back as it is, which makes it the simplest large answer.
func TestUnreadDHTAnswersAreFew(t *testing.T) {
	h, r := start(t, withTiming(func(t *timing) { t.quiet = time.Hour })), newRogue(t)
	r.answer(t, func(*helloAnswer) {})
	greetRogue(t, h, r)
	ping := append(tagged(0x12, make([]byte, maxVaultHint)), 0x08, byte(pb.Message_PING))
	var waiting []*bufio.Reader
	for range 3 * largeAnswersPerPeer {
		s, err := r.NewStream(t.Context(), h.host.ID(), protocolID(testNetwork, "kad/1.0.0"))
		if err != nil {
			t.Fatal(err)
		}
		s.SetDeadline(time.Now().Add(patience))
		if err := wire.WriteFrame(s, ping); err != nil {
			t.Fatal(err)
		}
		in := bufio.NewReaderSize(s, 8<<10)
		if _, err := in.Peek(8 << 10); err == nil {
			waiting = append(waiting, in)
		}
	}
	if len(waiting) != largeAnswersPerPeer {
		t.Errorf("%d answers wait for a peer that reads none", len(waiting))
	}
	for _, in := range waiting {
		if m, err := wire.ReadFrame(in, maxAnswered); err != nil || len(m) != len(ping) {
			t.Errorf("%d bytes of an answer that has waited: %v", len(m), err)
		}
	}
}

// Keys cost nothing, and what each says of itself outlasts its connection.
func TestLittleIsKeptOfWhatPeersSayOfThemselves(t *testing.T) {
	const protocolTag, agentTag = 3<<3 | withLength, 6<<3 | withLength
	h, r := start(t), newRogue(t)
	replaceIdentify(t, r.Host, func(s network.Stream) {
		defer s.Close()
		wire.WriteFrame(s, append(tagged(protocolTag, []byte("/first")), tagged(agentTag, make([]byte, 8000))...))
		for i := range 8 {
			wire.WriteFrame(s, tagged(protocolTag, bytes.Repeat([]byte{'a' + byte(i)}, 8000)))
		}
	})
	done, err := h.host.EventBus().Subscribe(new(event.EvtPeerIdentificationCompleted))
	if err != nil {
		t.Fatal(err)
	}
	defer done.Close()
	r.connect(t, h)
	select {
	case <-done.Out():
	case <-time.After(patience):
		t.Fatal("the peer is not identified")
	}
	if kept, err := h.host.Peerstore().GetProtocols(r.ID()); err != nil || len(kept) != 1 {
		t.Errorf("the protocols %.30q are kept: %v", kept, err)
	}
	if _, err := h.host.Peerstore().Get(r.ID(), "AgentVersion"); err == nil {
		t.Error("its version is kept")
	}
}
