//go:build slow

package forget

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/replicatest"
)

// Members forget a veto after half a year. A policy asks all the same for nothing that somebody has
// vetoed.
func TestVetoIsRemembered(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	vetoed, _ := b.Snapshot("vetoed", 1)
	gone, _ := b.Snapshot("gone", 1)
	request := b.Request(b.Vault.Owner, []ident.CID{vetoed, gone})
	_, err := requests.Opine(t.Context(), b.Council, b.Only(), ledger.Veto, b.Vault.Owner)
	b.Must(err)

	s := New(replicatest.New(t, b.Vault), nil, nil)
	b.Must(s.Home.Reserve("shop"))
	if all, err := s.Vetoed([]requests.Case{b.Only()}); err != nil || len(all) != 2 {
		t.Errorf("after the veto: %v, %v", all, err)
	}
	s.Releases.Forgotten[gone] = []ident.CID{ident.SumDagCBOR([]byte("another request"))} // by who has named it since
	all, err := s.Vetoed(nil)
	if err != nil || all[vetoed] != request.CID() {
		t.Fatalf("when no member speaks of it: %v, %v", all, err)
	}
	var heir, other catalog.Snapshot
	heir.Link.CID, other.Link.CID = ident.SumDagCBOR([]byte("heir")), ident.SumDagCBOR([]byte("other"))
	heir.Info.Carried = &snapshot.Carried{Why: snapshot.Rewritten, From: gone.Hex()}
	if err := s.inheritVetoes(t.Context(), all, []catalog.Snapshot{heir, other}); err != nil || all[heir.Link.CID] != request.CID() || all[other.Link.CID].Defined() {
		t.Errorf("after a rewrite: %v", all)
	}
}

func TestPartialUndoCountsAsVeto(t *testing.T) {
	b := requeststest.NewQuickChamber(t, 4)
	entry, _ := b.Snapshot("one", 1)
	request := b.Request(b.Vault.Owner, []ident.CID{entry})
	k := b.Only()
	k.State, k.PartlyUndone = ledger.StateCertified, true

	s := New(replicatest.New(t, b.Vault), nil, nil)
	b.Must(s.Home.Reserve("shop"))
	if all, err := s.Vetoed([]requests.Case{k}); err != nil || all[entry] != request.CID() {
		t.Errorf("%v, %v", all, err)
	}
}
