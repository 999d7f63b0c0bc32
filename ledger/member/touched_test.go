package member

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// A shard moves to a node of which nobody has heard, just when somebody reads who holds its segment
// because of an earlier move.
func TestNewHolderWhileCustodyIsRead(t *testing.T) {
	t.Parallel()
	s := newSolo(t)
	s.run(s.lane, s.lane.Snapshot("one", 1))
	id, v := s.vault.ID(), s.store.vaults[s.vault.ID()]
	if _, err := s.store.Custody(id); err != nil {
		t.Fatal(err)
	}
	s.place()
	touched, _ := v.held.begin()

	m, node, vote := s.vault.Members[0], ledgertest.Key("new node"), ledgertest.Key("its votes")
	cert := must(ledger.VerifyNodeCertificate(m.Certificate))
	cert.Node, cert.Vote = node.Public(), vote.Public()
	moves := must(s.store.Placements(id, []ident.CID{touched.segments[0]}))
	r := must(ledger.VerifyReceipt(moves[0].Receipt, m.Vote.Public(), id))
	r.Node, r.Time = cert.Node, r.Time+1
	if err := s.store.AddPlacement(id, must(ledger.SignReceipt(vote, r)), must(ledger.SignNodeCertificate(m.Operator, cert)), anyRow); err != nil {
		t.Fatal(err)
	}
	if err := v.read(func(x index) error { return x.renewCustody(v.held.m, v.chain(), touched) }); err != nil {
		t.Fatal(err)
	}
	if got, _ := v.held.m.Find(r.Shards[0].Segment); v.held.m.Holders()[got.Held[0]].Node != cert.Node {
		t.Errorf("shard 0 is with holder %d", got.Held[0])
	}
}
