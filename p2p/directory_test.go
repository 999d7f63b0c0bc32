package p2p

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/admit"
)

// A node that is forgotten has no address to be dialled at, and so fails audits and gets no shards.
func TestInventedOperatorsPushOutNoNodes(t *testing.T) {
	t.Parallel()
	for _, source := range []string{"203.0.113.0/24", ""} { // by hellos, and by records
		nodes := cluster(t, 2)
		meshed(t, nodes...)
		d, real := nodes[0].nodes, nodes[1].ID()
		known, _ := d.get(real)
		if known.source == "" {
			t.Error("the subnet of a node that has said hello is not known")
		}
		second := ident.PublicKey{1}
		d.put(Node{Certificate: ledger.NodeCertificate{Node: second, Operator: known.Certificate.Operator}, Seen: time.Now()}, "c", time.Now())
		d.seenAt(second, known.source)
		for i := range maxNodes + 10 {
			key := ident.PublicKey{2, byte(i >> 8), byte(i)}
			d.put(Node{Certificate: ledger.NodeCertificate{Node: key, Operator: key}, Seen: time.Now()}, "c", time.Now())
			d.seenAt(key, source)
		}
		for _, key := range []ident.PublicKey{real, second} {
			if _, ok := d.get(key); !ok {
				t.Errorf("strangers from %q pushed out node %s", source, key.Short())
			}
		}
		if err := nodes[0].Dialled(t.Context(), real, 0); err != nil {
			t.Error(err)
		}
	}
}

// A node that is restored from an old copy of its folder gets a new vote key under a serial that it has
// had before. Its receipts and inventories verify only under that certificate.
func TestNewVoteKeyUnderALowerSerial(t *testing.T) {
	t.Parallel()
	now := time.Unix(1e9, 0)
	node := func(serial int64, vote, operator byte, age time.Duration) Node {
		return Node{Seen: now, Certificate: ledger.NodeCertificate{
			Node: ident.PublicKey{7}, Operator: ident.PublicKey{operator}, Vote: ident.PublicKey{vote},
			Serial: serial, Issued: now.Add(-age).UnixMilli(), Expires: now.Add(time.Hour).UnixMilli(),
		}}
	}
	lost, d := node(3, 1, 1, 24*time.Hour), newDirectory()
	d.put(lost, "c1", now)
	for _, step := range []struct {
		what   string
		shown  Node
		conn   string
		serial int64
	}{
		{"an older vote key", node(1, 3, 1, 48*time.Hour), "c2", 3},
		{"another operator", node(1, 3, 2, time.Hour), "c2", 3},
		{"the same vote key", node(1, 1, 1, time.Hour), "c2", 3},
		{"a new vote key", node(2, 2, 1, time.Hour), "c2", 2},
		{"the old record", lost, "", 2},
		{"a higher serial from a slow clock", node(4, 4, 1, 72*time.Hour), "c3", 4},
	} {
		if n, _ := d.put(step.shown, step.conn, now); n.Certificate.Serial != step.serial {
			t.Errorf("after %s: certificate %d counts, want %d", step.what, n.Certificate.Serial, step.serial)
		}
	}
}

// Operators that were invented in one subnet fill the directory. A sample still has the other nodes,
// by which a node judges its clock.
func TestInventedOperatorsFillNoSample(t *testing.T) {
	t.Parallel()
	nodes := cluster(t, 3)
	meshed(t, nodes...)
	h := nodes[0]
	for range 500 {
		key := newKey(t).Public()
		h.nodes.put(Node{Certificate: ledger.NodeCertificate{Node: key, Operator: key}, Seen: time.Now()}, "c", time.Now())
		h.nodes.seenAt(key, "203.0.113.0/24")
	}
	sample, err := h.Some(t.Context(), 4)
	if err != nil || len(sample) != 2 {
		t.Errorf("the sample has %d of the 2 other nodes: %v", len(sample), err)
	}
}

// Who hangs up after its hello stays in its subnet: it would else have the say of two.
func TestHangingUpMakesNoSubnet(t *testing.T) {
	t.Parallel()
	h, other := build(t), start(t)
	p := other.host.ID()
	h.nodes.learn(other.ID(), other.claims())
	if err := h.dial(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	n, conn, err := h.sayHello(t.Context(), p, other.ID())
	if err != nil {
		t.Fatal(err)
	}
	other.Close()
	until(t, "the end of the connection", func() bool { return h.Source(other.ID()) == admit.UnknownSource })
	sampled := h.admit(p, n, conn)
	for _, n := range append(h.Known(), sampled) {
		if n.Source != "127.0.0.0/24" {
			t.Errorf("it counts toward %q", n.Source)
		}
	}
}
