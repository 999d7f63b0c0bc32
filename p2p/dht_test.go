package p2p

import (
	"bufio"
	"testing"
	"time"

	pb "github.com/libp2p/go-libp2p-kad-dht/pb"
	record "github.com/libp2p/go-libp2p-record"
	"github.com/libp2p/go-libp2p/core/network"

	"holdfast/internal/wire"
)

// answerDHT makes r answer each message to the DHT with what f makes of it.
func (r *rogue) answerDHT(f func(question []byte) []byte) {
	r.SetStreamHandler(protocolID(testNetwork, "kad/1.0.0"), func(s network.Stream) {
		defer s.Reset()
		for in := bufio.NewReader(s); ; {
			if p, err := wire.ReadFrame(in, maxBrought); err != nil || wire.WriteFrame(s, f(p)) != nil {
				return
			}
		}
	})
}

func greetRogue(t testing.TB, h *Host, r *rogue) {
	t.Helper()
	if err := h.Learn(r.key.Public(), []string{r.addr()}); err != nil {
		t.Fatal(err)
	}
	if _, err := h.greet(t.Context(), r.ID(), 0); err != nil {
		t.Fatal(err)
	}
}

func TestEmptyDHTAnswersCrashNobody(t *testing.T) {
	h, r := start(t, withTiming(func(t *timing) { t.quiet = time.Hour })), newRogue(t)
	r.answer(t, func(*helloAnswer) {})
	r.answerDHT(func([]byte) []byte { return []byte{0x08, 0x05} }) // a type, and nothing else
	greetRogue(t, h, r)
	messenger, err := pb.NewProtocolMessenger(h.table().MessageSender())
	if err != nil {
		t.Fatal(err)
	}
	if messenger.PutValue(t.Context(), r.ID(), record.MakePutRecord(nodeKey(h.ID()), []byte("value"))) == nil {
		t.Error("an answer without a record confirms a stored value")
	}
	h.publish(t.Context(), false)
	if _, err := h.record(t.Context(), r.key.Public()); err == nil {
		t.Error("an empty answer is a record")
	}
	if found, err := h.Nodes(t.Context()); err != nil || len(found) != 1 {
		t.Errorf("%d nodes found: %v", len(found), err)
	}
}
