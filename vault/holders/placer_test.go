//go:build slow

package holders

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/vault/replica/replicatest"
)

// twoZones is a 4/8 vault of eight operators in one zone. Four of them have a second node in another
// zone, with so much space each.
func twoZones(t *testing.T, space ...int64) (*Selector, []p2p.Node) {
	v := ledgertest.NewVault("zones", 8)
	s := New(replicatest.New(t, v))
	replicatest.Alter(s.Replica, func(ch *ledger.Charter) { ch.Code = ledger.Code{K: 4, N: 8} })
	var nodes []p2p.Node
	add := func(node, operator ident.PublicKey, zone string, space int64) {
		c := ledger.NodeCertificate{Network: v.Charter.Network, Node: node, Operator: operator, Zone: zone, Expires: ledger.Never}
		nodes = append(nodes, p2p.Node{Certificate: c, Space: space})
	}
	for _, m := range v.Charter.Members {
		add(m.Node, m.Operator, "first", 1<<30)
	}
	for i, free := range space {
		add(ident.PublicKey{byte(i + 1)}, v.Charter.Members[i].Operator, "second", free)
	}
	return s, nodes
}

func shardsIn(nodes []ident.PublicKey) (n int) {
	for _, node := range nodes {
		if !node.IsZero() {
			n++
		}
	}
	return n
}

// While every operator has space, full nodes in another zone refuse no backup: it exceeds the zone
// limit, and says so. Where enough shards fit within the limit the others wait.
func TestFullZoneRefusesNoBackup(t *testing.T) {
	for _, c := range []struct {
		space            []int64
		shards, breaches int
	}{{[]int64{0, 0, 0, 0}, 8, 1}, {[]int64{1, 0, 0, 0}, 8, 1}, {[]int64{1, 1, 0, 0}, 6, 0}, {[]int64{1, 1, 1, 1}, 8, 0}} {
		s, nodes := twoZones(t, c.space...)
		p := s.NewPlacer([16]byte{1}, nodes)
		placed, err := p.Place(0)
		warned := Breaches(p.code, p.Candidates, [][]ident.PublicKey{placed})
		if err != nil || shardsIn(placed) != c.shards || len(warned) != c.breaches || !s.Room(nodes, nil).Enough() {
			t.Errorf("with space %v: %d shards, warnings %q, %v", c.space, shardsIn(placed), warned, err)
		}
		if p.HasGaps() != (c.shards < 8) {
			t.Errorf("with space %v, gaps: %v", c.space, p.HasGaps())
		}
		for shard, node := range placed {
			if !node.IsZero() {
				continue
			}
			if _, ok := p.Spare(0, shard, nil); ok {
				t.Errorf("with space %v shard %d does not wait", c.space, shard)
			}
		}
	}
	s, nodes := twoZones(t, 0, 0, 0, 0)
	if r := s.Room(nodes[1:], nil); r.Shards != 4 {
		t.Errorf("the zone limit does not hold while an operator is away: %+v", r)
	}
}

// The same holds if those nodes claim space and then refuse.
func TestRefusingZoneRefusesNoBackup(t *testing.T) {
	s, nodes := twoZones(t, 1, 1, 1, 1)
	p, failed := s.NewPlacer([16]byte{1}, nodes), map[ident.PublicKey]bool{}
	for _, n := range nodes[8:] {
		failed[n.Certificate.Node] = true
	}
	placed, _ := p.Place(0)
	for shard, node := range placed {
		if failed[node] {
			placed[shard], _ = p.Spare(0, shard, failed)
		}
	}
	if shardsIn(placed) != s.MinShards() {
		t.Errorf("%d shards are placed, %d are needed", shardsIn(placed), s.MinShards())
	}
}

// A node that is only slow keeps its place if there is no spare. It would otherwise get a second shard of the segment.
func TestSlowNodeWithoutASpareKeepsItsShard(t *testing.T) {
	s, nodes := twoZones(t)
	p := s.NewPlacer([16]byte{1}, nodes)
	placed, err := p.Place(0)
	if err != nil || shardsIn(placed) != 8 {
		t.Fatalf("%d shards are placed, %v", shardsIn(placed), err)
	}
	if _, ok := p.Spare(0, 0, nil); ok {
		t.Error("a slow node has a spare, although all operators hold a shard")
	}
	if spare, _ := p.Spare(0, 1, map[ident.PublicKey]bool{placed[1]: true}); spare == placed[0] {
		t.Error("the slow node gets a second shard")
	}
}
