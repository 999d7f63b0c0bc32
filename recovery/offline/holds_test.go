//go:build slow

package offline

import (
	"path/filepath"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// hold writes a hold without a certificate after an entry, on node 1.
func (w *wreck) hold(key ident.PrivateKey, after ledger.Entry) ledger.Entry {
	body := ledger.HoldBody()
	signed, err := ledger.SignEntry(key, ledger.Entry{
		Vault: after.Vault, Charter: after.Charter, Height: after.Height + 1, Prev: after.CID(), Kind: ledger.KindHold,
		Body: ident.SumDagCBOR(body), Clock: after.Clock, Hold: ledger.Hold{Targets: []ident.CID{after.CID()}, Until: after.Clock + 1},
	})
	w.must(err)
	p, err := ledger.Link{Entry: signed, Body: body}.Encode()
	w.must(err)
	w.put(filepath.Join(w.volume(1), "ledger", after.Vault.Hex(), "entry", signed.CID().Hex()), p)
	e, err := ledger.VerifyEntry(signed)
	w.must(err)
	return e
}

// A new device makes a backup, a hold, a backup and a hold.
func TestHoldsAreNeitherSnapshotsNorGaps(t *testing.T) {
	t.Parallel()
	w := newWreck(t)
	v := w.open(1, 2)
	before, like, key := len(v.Snapshots), w.named(v, ofSecond), ledgertest.Key("holder")
	meta, err := v.shelf.Locate(like.meta)
	w.must(err)
	body := w.body(w.later(v, like, key, like.Info.Root), meta.Descriptor)
	first := w.enter(key, ledger.Entry{Vault: v.ID, Charter: v.charters.chain.Current().CID(), Source: like.Link.Entry.Source, Clock: like.Link.Entry.Clock}, body)
	held := w.hold(key, first)
	held.Source = first.Source
	second := w.enter(key, held, body)
	w.hold(key, second)

	v = w.open(1, 2)
	c, err := v.Newest(t.Context())
	f := v.Findings
	if err != nil || len(v.Snapshots) != before+2 || f.Gaps+f.Damaged+f.Foreign+len(c.Lost)+len(c.AfterGap)+len(c.Closed) > 0 || c.Newer.Any() {
		t.Errorf("%d snapshots after %d; findings %+v, signs %+v, %v", len(v.Snapshots), before, f, c.Newer, err)
	}

	// Only the last hold shows that the second backup was made.
	w.remove("ledger/*/entry/" + second.CID().Hex())
	v = w.open(1, 2)
	if c, err := v.Newest(t.Context()); err != nil || v.Findings.Gaps != 1 || !c.Newer.Any() {
		t.Errorf("findings %+v, signs %+v, %v", v.Findings, c.Newer, err)
	}
}
