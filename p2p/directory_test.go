package p2p

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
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
