package replicatest

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/vault/index"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// New returns an empty replica of a vault, whose clock stands at ledgertest.Start.
func New(t testing.TB, v *ledgertest.Vault) *replica.Replica {
	t.Helper()
	chain, err := ledger.NewChain(v.Signed)
	if err != nil {
		t.Fatal(err)
	}
	home := local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	rep := replica.New(home, local.Profile{Name: "shop", Vault: v.ID(), Charter: v.Signed}, chain, local.Options{Now: ledgertest.Start})
	rep.Index = index.Mem(ident.PublicKey{})
	return rep
}

// Alter changes the charter that a replica takes to be in force.
func Alter(rep *replica.Replica, change func(*ledger.Charter)) {
	c := rep.Charter()
	change(&c)
	rep.VoteAs(c)
}

// RoomyNodes returns the members' nodes, all up and with free space.
func RoomyNodes(ch ledger.Charter) (up []p2p.Node) {
	for _, m := range ch.Members {
		c := ledger.NodeCertificate{Network: ch.Network, Node: m.Node, Operator: m.Operator, Vote: m.Vote, Name: m.Name, Zone: m.Zone, Expires: ledger.Never}
		up = append(up, p2p.Node{Certificate: c, Space: 1 << 30})
	}
	return up
}
