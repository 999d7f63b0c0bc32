//go:build slow

package holders

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/placement"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/replicatest"
)

func reportOf(weight ...int64) (r ledger.AuditReport) {
	for i, w := range weight {
		r.Holders = append(r.Holders, ledger.HolderReport{Node: ident.PublicKey{byte('a' + i)}, State: ledger.HolderOK, Weight: w})
	}
	return r
}

// A node's weight is the median of what members say; nobody gets nothing, and of whom
// nothing is known gets all.
func TestWeights(t *testing.T) {
	w := weigh([]ledger.AuditReport{reportOf(1000), reportOf(0), reportOf(50)}, 3, 4, ledgertest.Start())
	if got := w.of(ident.PublicKey{'a'}); got != 50 {
		t.Errorf("median %d", got)
	}
	if got := w.of(ident.PublicKey{'z'}); got != placement.Full {
		t.Errorf("of a node that nobody knows: %d", got)
	}
	w = weigh([]ledger.AuditReport{reportOf(0)}, 1, 1, ledgertest.Start())
	if got := w.of(ident.PublicKey{'a'}); got != 1 {
		t.Errorf("of a node without standing: %d", got)
	}
	// Of b only one member speaks, who may be a liar.
	w = weigh([]ledger.AuditReport{reportOf(900), reportOf(900, 0), reportOf(900)}, 3, 4, ledgertest.Start())
	if a, b := w.of(ident.PublicKey{'a'}), w.of(ident.PublicKey{'b'}); a != 900 || b != placement.Full {
		t.Errorf("weights %d, and by one member's word %d", a, b)
	}
}

// A node that has failed audits is told apart from one that stayed away.
func TestWeightsKnowWhoFailed(t *testing.T) {
	r := reportOf(0, 0)
	r.Holders[0].State, r.Holders[1].State = ledger.HolderFailed, ledger.HolderGone
	w := weigh([]ledger.AuditReport{r}, 1, 1, ledgertest.Start())
	if len(w.Lost()) != 2 || !w.Failed(ident.PublicKey{'a'}) || w.Failed(ident.PublicKey{'b'}) {
		t.Errorf("%+v", w.Nodes)
	}
}

// What was heard is kept, is good for an hour without asking, and is forgotten after a day.
func TestWeightsAreKept(t *testing.T) {
	v := ledgertest.NewVault("weights", 2)
	key := ledgertest.Key("device")
	home, profile := local.Home{Dir: t.TempDir(), Cache: t.TempDir()}, local.Profile{Name: "shop", Vault: v.ID(), Charter: v.Signed, Device: key}
	rep, err := replica.Connect(t.Context(), home, profile, local.Options{Now: ledgertest.Start})
	if err != nil {
		t.Fatal(err)
	}
	defer rep.Close()
	nobody, cancel := context.WithCancel(t.Context()) // can be reached
	cancel()
	path := filepath.Join(home.CacheDir(v.ID()), weightsName)
	node := ident.PublicKey{'a'}
	for age, want := range map[time.Duration]int{time.Minute: 7, weightsValid - time.Minute: 7, weightsValid + time.Minute: placement.Full, -time.Minute: placement.Full} {
		p, err := wire.Encode(Weights{V: weightsVersion, At: ledger.Millis(ledgertest.Start().Add(-age)), Nodes: []NodeWeight{{Node: node, Weight: 7}}})
		if err != nil {
			t.Fatal(err)
		}
		local.WriteCache(path, p)
		s := New(rep)
		if s.LearnWeights(nobody); s.Weights.of(node) != placement.Full {
			t.Error("a forged file is believed")
		}
		local.WriteTagged(path, rep.CacheKey(weightsContext), p)
		s.LearnWeights(nobody)
		if got := s.Weights.of(node); got != want {
			t.Errorf("%v old: weight %d, want %d", age, got, want)
		}
	}
	local.WriteCache(path, []byte("no weights"))
	s := New(rep)
	if s.LearnWeights(nobody); s.Weights.of(node) != placement.Full {
		t.Error("a damaged file is believed")
	}
}

// Who drains or is away gets nothing, and counts; an absence that is over is none.
func TestPlacerKnowsStates(t *testing.T) {
	v := ledgertest.NewVault("placer", 4)
	now := ledgertest.Start()
	s := New(replicatest.New(t, v))
	var nodes []p2p.Node
	for i, m := range v.Charter.Members {
		n := p2p.Node{Certificate: ledger.NodeCertificate{Network: v.Charter.Network, Node: m.Node, Operator: m.Operator, Zone: m.Zone, Expires: ledger.Never}, Space: 1 << 30}
		switch i {
		case 1:
			n.State = p2p.Draining
		case 2:
			n.State, n.Until = p2p.Away, now.Add(time.Hour)
		case 3:
			n.State, n.Until = p2p.Away, now.Add(-time.Hour)
		}
		nodes = append(nodes, n)
	}
	s.Weights = Weights{Nodes: []NodeWeight{{Node: nodes[0].Certificate.Node, Weight: 40}}}
	p := s.NewPlacer([16]byte{1}, nodes)
	var space []int64
	for _, c := range p.Candidates {
		space = append(space, c.Space)
	}
	if len(p.Candidates) != 4 || space[0] == 0 || space[1] != 0 || space[2] != 0 || space[3] == 0 || p.Takers(func(ident.PublicKey) bool { return false }) != 2 || p.Candidates[0].Weight != 40 {
		t.Fatalf("candidates %+v", p.Candidates)
	}
	placed, err := p.Place(0)
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range placed {
		if node == nodes[1].Certificate.Node || node == nodes[2].Certificate.Node {
			t.Errorf("a shard goes to a node that takes nothing: %v", placed)
		}
	}
	if have := len(placed) - count(placed); have != 2 {
		t.Errorf("%d shards are placed with two operators who take one each", have)
	}
}

// A node of a member that another operator has certified gets nothing: members would refuse
// every entry that names it as a holder.
func TestPlacerKnowsWhomMembersRefuse(t *testing.T) {
	v := ledgertest.NewVault("placer", 4)
	s := New(replicatest.New(t, v))
	other := ident.PublicKey{1}
	replicatest.Alter(s.Replica, func(ch *ledger.Charter) { ch.Admitted = []ident.PublicKey{other} })
	c := ledger.NodeCertificate{Network: v.Charter.Network, Operator: other, Expires: ledger.Never}
	for node, takes := range map[ident.PublicKey]bool{{2}: true, v.Charter.Members[0].Node: false} {
		c.Node = node
		if got := s.NewPlacer([16]byte{1}, []p2p.Node{{Certificate: c, Space: 1 << 30}}).Takers(func(ident.PublicKey) bool { return false }) > 0; got != takes {
			t.Errorf("node %s takes shards: %v", node.Short(), got)
		}
	}
}

// While an operator is away whom the charter admits, and who is no member, nobody gets a second
// shard of a segment: members count him, and would refuse that.
func TestPlacerCountsWhoIsAdmitted(t *testing.T) {
	v := ledgertest.NewVault("placer", 4)
	s := New(replicatest.New(t, v))
	replicatest.Alter(s.Replica, func(ch *ledger.Charter) { ch.Code = ledger.Code{K: 4, N: 8} })
	var nodes []p2p.Node
	up := func(node, operator ident.PublicKey) {
		nodes = append(nodes, p2p.Node{Certificate: ledger.NodeCertificate{Network: v.Charter.Network, Node: node, Operator: operator, Expires: ledger.Never}, Space: 1 << 30})
	}
	for _, m := range v.Charter.Members {
		up(m.Node, m.Operator)
	}
	for i := range byte(4) {
		replicatest.Alter(s.Replica, func(ch *ledger.Charter) { ch.Admitted = append(ch.Admitted, ident.PublicKey{1, i}) })
		if i < 3 {
			up(ident.PublicKey{2, i}, ident.PublicKey{1, i})
		}
	}
	placed, err := s.NewPlacer([16]byte{1}, nodes).Place(0)
	if err != nil {
		t.Fatal(err)
	}
	most := ledger.MostShards(s.Charter().Coded(), s.Charter().Operators())
	got := map[ident.PublicKey]int{}
	for _, node := range placed {
		if got[node]++; got[node] > most && !node.IsZero() {
			t.Errorf("node %s gets %d shards of a segment, and members let it have %d", node.Short(), got[node], most)
		}
	}
	if len(placed)-count(placed) < s.MinShards() {
		t.Errorf("%d shards are placed, and %d are needed", len(placed)-count(placed), s.MinShards())
	}
}

// count counts the shards that nobody gets.
func count(nodes []ident.PublicKey) (n int) {
	for _, node := range nodes {
		if node.IsZero() {
			n++
		}
	}
	return n
}
