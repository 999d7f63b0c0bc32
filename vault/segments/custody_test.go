//go:build slow

package segments

import (
	"testing"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/index"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// A new machine learns of moves before it reads any snapshot. An operator that has claimed a shard for
// another's node must not make two shards of that other operator look independent.
func TestClaimForAnothersNodeRaisesNoMargin(t *testing.T) {
	v, key := ledgertest.NewVault("claimed", 5), ledgertest.Key("device")
	home := local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	open := func() *replica.Replica {
		profile := local.Profile{Name: "shop", Vault: v.ID(), Charter: v.Signed, Grant: v.Grant(key, ledger.Full), Device: key}
		rep, err := replica.Connect(t.Context(), home, profile, local.Options{Now: ledgertest.Start})
		if err != nil {
			t.Fatal(err)
		}
		return rep
	}
	honest, liar, second := v.Members[0], v.Members[4].Operator.Public(), ledgertest.NewMember("second").Describe()
	rep := open()
	move := movedTo(0, 'x', 5)
	move.Node, move.Operator = second.Node, liar
	if err := rep.Index.AddMoves(honest.Node.Public(), index.Cursor{}, []index.Move{move}, []index.Holder{{Node: second.Node, Operator: liar}}); err != nil {
		t.Fatal(err)
	}
	if err := rep.Close(); err != nil {
		t.Fatal(err)
	}
	rep = open()
	defer rep.Close()
	if OperatorOf(rep, second.Node) != liar {
		t.Fatal("the move is not known")
	}

	certificate, err := ledger.SignNodeCertificate(honest.Operator, second)
	if err != nil {
		t.Fatal(err)
	}
	d := erasure.Descriptor{V: 1, K: 4, N: 8, Size: 1 << 20}
	for i := range d.N {
		d.Shards = append(d.Shards, ident.SumRaw([]byte{byte(i)}))
	}
	link := history.Link{CID: ident.SumDagCBOR([]byte("entry")), Entry: ledger.Entry{Lane: key.Public(), Height: 1, Kind: ledger.KindSnapshot}}
	segs, err := rep.History.SegmentsOf(link, ledger.SnapshotBody{
		Holders:  []ident.Signed{certificate, honest.Certificate, v.Members[1].Certificate, v.Members[2].Certificate, v.Members[3].Certificate},
		Segments: []ledger.NewSegment{{Descriptor: d.Encode(), Placement: []byte{0, 1, 2, 2, 3, 3, 4, 4}}},
	}, 0)
	if err != nil {
		t.Fatal(err)
	}
	rep.History.Add(link)
	rep.History.Introduce(link.CID, segs)
	m, err := Custody(t.Context(), rep)
	if err != nil {
		t.Fatal(err)
	}
	loss := m.Loss()
	for _, shard := range []int{3, 5, 7} {
		loss.Shard(segs[0].CID, shard)
	}
	if got := m.Withstands(loss); got != 0 {
		t.Errorf("%d operators may fail, but one has 2 of the 5 shards that are left, and k is 4", got)
	}
}
