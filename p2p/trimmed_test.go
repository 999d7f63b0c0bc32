package p2p

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	pb "github.com/libp2p/go-libp2p-kad-dht/pb"
	"github.com/libp2p/go-libp2p/core/network"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/dev/effort"
	"holdfast/internal/wire"
)

// allocated returns how many bytes the process allocates while f runs.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func tagged(tag byte, value []byte) []byte { return wire.AppendFrame([]byte{tag}, value) }

// inflating returns messages of up to a size that take far more when they are decoded.
func inflating(size int) map[string][]byte {
	fill := func(with []byte, size int) []byte { return bytes.Repeat(with, size/len(with)) }
	parts := fill(ma.StringCast("/tls").Bytes(), 8000)
	name := tagged(idTag, make([]byte, minPeerID))
	return map[string][]byte{
		"named providers":             fill(tagged(providerTag, append(name, fill(tagged(addrTag, loopbackAt(1).Bytes()), 640)...)), size),
		"providers without addresses": fill(tagged(providerTag, name), size),
		"empty closer peers":          fill(tagged(closerTag, nil), size),
		"empty providers":             fill(tagged(providerTag, nil), size),
		"empty addresses":             tagged(providerTag, fill(tagged(addrTag, nil), size-8)),
		"short addresses":             fill(tagged(providerTag, fill(tagged(addrTag, loopbackAt(1).Bytes()), 640)), size),
		"addresses of many parts":     fill(tagged(providerTag, tagged(addrTag, parts)), size),
	}
}

func loopbackAt(port int) ma.Multiaddr {
	return ma.StringCast(fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", port))
}

// asking returns a client, and its way to ask a node that answers the DHT with what f returns.
func asking(t *testing.T, f func() []byte) (*Host, *rogue, *pb.ProtocolMessenger) {
	t.Helper()
	r := newRogue(t)
	r.answer(t, func(*helloAnswer) {})
	c := start(t, asClient(), withBootstrap(r.addr()))
	r.answerDHT(func([]byte) []byte { return f() })
	ask, err := pb.NewProtocolMessenger(c.table().MessageSender())
	if err != nil {
		t.Fatal(err)
	}
	return c, r, ask
}

// A host waits for many answers at once, and whoever connects can make it ask.
func TestDHTAnswersFillNoMemory(t *testing.T) {
	for name, m := range inflating(maxAnswered) {
		c, r, ask := asking(t, func() []byte { return m })
		var err error
		took := allocated(func() { _, _, err = ask.GetProviders(t.Context(), r.ID(), []byte("key")) })
		if err != nil || took > 12*maxAnswered {
			t.Errorf("%s take %d MiB: %v", name, took>>20, err)
		}
		c.Close()
	}
}

func TestDHTRequestsFillNoMemory(t *testing.T) {
	h, r := start(t, withTiming(func(t *timing) { t.quiet = time.Hour })), newRogue(t)
	r.answer(t, func(*helloAnswer) {})
	greetRogue(t, h, r)
	for name, m := range inflating(maxBrought - 2) {
		s, err := r.NewStream(t.Context(), h.host.ID(), protocolID(testNetwork, "kad/1.0.0"))
		if err != nil {
			t.Fatal(err)
		}
		s.SetDeadline(time.Now().Add(patience))
		took := allocated(func() {
			wire.WriteFrame(s, append(m, 0x08, byte(pb.Message_PING)))
			_, err = wire.ReadFrame(bufio.NewReader(s), maxQuestion)
		})
		if err != nil || took > 12*maxBrought {
			t.Errorf("%s take %d MiB: %v", name, took>>20, err)
		}
	}
}

func TestAnnouncedDHTAnswers(t *testing.T) {
	_, r, ask := asking(t, nil)
	r.SetStreamHandler(protocolID(testNetwork, "kad/1.0.0"), func(s network.Stream) {
		wire.ReadFrame(bufio.NewReader(s), maxQuestion)
		s.Write(binary.AppendUvarint(nil, maxAnswered))
		s.Close()
	})
	runtime.GC()
	runtime.GC() // which empties the pools of buffers
	if took := allocated(func() { ask.GetClosestPeers(t.Context(), r.ID(), r.ID()) }); took > maxAnswered/2 {
		t.Errorf("an answer that never came takes %d KiB", took>>10)
	}
}

// The largest answer that is of use arrives whole.
func TestTrimKeepsWhatIsOfUse(t *testing.T) {
	one := tagged(idTag, make([]byte, 38))
	for _, a := range []string{"/ip6/::1/tcp/1", "/ip4/127.0.0.1/tcp/1", "/dns4/localhost/tcp/1", "/dns/localhost/tcp/1"} {
		one = append(one, tagged(addrTag, ma.StringCast(a).Bytes())...)
	}
	m := slices.Concat([]byte{0x08, 0x03}, tagged(0x12, []byte("key")),
		bytes.Repeat(tagged(closerTag, one), 20), bytes.Repeat(tagged(providerTag, one), commonNodes), []byte{0x50, 0x01})
	if got, err := trim(m, peersInAnswer); err != nil || !bytes.Equal(got, m) {
		t.Errorf("%d of %d bytes are left: %v", len(got), len(m), err)
	}
	for _, cut := range [][]byte{{0x80}, {0x08}, {closerTag, 1}, {closerTag, 1, addrTag}, {0x0b, 0}, append(binary.AppendUvarint([]byte{0x12}, 1<<63), 0)} {
		if _, err := trim(cut, 1); err == nil {
			t.Errorf("%x is a message", cut)
		}
	}
}

// One node names invented providers until libp2p would take no further address, not even a configured one.
func TestAddressesOfStrangersStopNoDial(t *testing.T) {
	effort.Slow(t)
	var addrs []byte
	for port := range 2 * maxAddrs {
		addrs = append(addrs, tagged(addrTag, loopbackAt(port+1).Bytes())...)
	}
	const each = addrsInMessage / (2 * maxAddrs)
	invented := uint64(0)
	c, r, _ := asking(t, func() (m []byte) {
		for range each {
			invented++
			m = append(m, tagged(providerTag, append(tagged(idTag, binary.AppendUvarint(make([]byte, minPeerID), invented)), addrs...))...)
		}
		return m
	})
	known, honest := start(t), start(t)
	if err := c.Learn(known.ID(), known.Addrs()); err != nil {
		t.Fatal(err)
	}
	c.host.Peerstore().AddAddrs(known.host.ID(), known.host.Addrs(), time.Hour)
	key, _ := foreign(rendezvous(testNetwork))
	for heard := 0; heard*2*maxAddrs <= 1_000_000; {
		c.enlist(r.ID())
		for range c.table().FindProvidersAsync(t.Context(), key, 0) {
			heard++
		}
	}
	if err := c.Learn(honest.ID(), honest.Addrs()); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Greet(t.Context(), honest.ID()); err != nil {
		t.Error(err)
	}
	if len(c.host.Peerstore().Addrs(known.host.ID())) == 0 {
		t.Error("the address of a known node is forgotten")
	}
}

// Whoever connects tells libp2p its addresses, without a certificate, and they outlast the connection.
func TestOnlyPlainAddressesAreKept(t *testing.T) {
	h := start(t)
	p, _ := peerOf(newKey(t).Public())
	h.host.Peerstore().AddAddrs(p, []ma.Multiaddr{ma.StringCast(strings.Repeat("/tls", 4000)), loopbackAt(1)}, time.Hour)
	if kept := h.host.Peerstore().Addrs(p); len(kept) != 1 {
		t.Errorf("%d addresses are kept", len(kept))
	}
}
