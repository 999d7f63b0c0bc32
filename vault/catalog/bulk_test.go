//go:build slow

package catalog

import (
	"errors"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/replicatest"
)

// addSnapshot adds a snapshot of one path to a device's lane, an hour after the last, and caches its body.
func addSnapshot(t *testing.T, cat *Catalog, device ident.PrivateKey, path string) history.Link {
	t.Helper()
	return addObject(t, cat, device, path, ident.CID{})
}

// addObject is addSnapshot for what put stores.
func addObject(t *testing.T, cat *Catalog, device ident.PrivateKey, path string, object ident.CID) history.Link {
	t.Helper()
	must := func(p []byte, err error) []byte {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	refs := must(ledger.Set{Lane: device.Public()}.With(device.Public(), ident.CID{}, ledger.NewSpans(0)).Full().Encode())
	signed, err := snapshot.SignSnapshot(device, snapshot.Snapshot{
		Vault: cat.Vault(), Lane: device.Public(), Host: "web", Paths: [][]byte{[]byte(path)}, Root: seal.ChunkID{1}, Refs: ident.SumDagCBOR(refs), Object: object,
	})
	must(nil, err)
	body := must(ledger.SnapshotBody{
		V: 1, Segments: []ledger.NewSegment{{Descriptor: refs, Placement: []byte{0}}}, Holders: []ident.Signed{signed}, Receipts: []ident.Signed{signed}, Refs: refs,
		Sealed: must(seal.SealBytes(must(wire.Encode(signed)), cat.Profile.Identities[0].Recipient())),
	}.Encode())
	height := cat.History.Height(device.Public()) + 1
	l := history.Link{CID: ident.SumDagCBOR(body), Time: ledgertest.Start().Add(time.Duration(height) * time.Hour), Entry: ledger.Entry{
		Kind: ledger.KindSnapshot, Lane: device.Public(), Height: height, Body: ident.SumDagCBOR(body), Source: [16]byte{byte(height)},
	}}
	cat.History.Enrol(ledger.Grant{Device: device.Public()}, ident.Signed{})
	cat.History.Add(l)
	cat.History.CacheBody(l, body)
	return l
}

// A stolen device adds more descriptions than fit into memory. What it stored before is still listed and chosen.
func TestBulkOfAThiefBlocksNothing(t *testing.T) {
	id, err := seal.Entropy{}.Identity([]byte("salt"), 1)
	if err != nil {
		t.Fatal(err)
	}
	cat, web := New(replicatest.New(t, ledgertest.NewVault("bulk", 1)), nil), ledgertest.Key("web")
	cat.Profile.Device, cat.Profile.Identities, cat.mostBulk = ledgertest.Key("new"), []seal.Identity{id}, 15_000
	good := addSnapshot(t, cat, web, "/srv")
	var last history.Link
	var entries []ident.CID
	for i := range 6 {
		last = addSnapshot(t, cat, web, "/"+strings.Repeat(string(rune('a'+i)), 10_000))
		entries = append(entries, last.CID)
	}
	withPaths := func(f Filter) (n int) {
		all, err := cat.Snapshots(t.Context(), f)
		if err != nil || len(all) != 7 {
			t.Fatalf("%d snapshots, %v", len(all), err)
		}
		for _, snap := range all {
			n += len(snap.Info.Paths)
		}
		return n
	}
	if whole, brief := withPaths(Filter{}), withPaths(Filter{Brief: true}); whole != 7 || brief != 0 {
		t.Errorf("of a device in use %d descriptions are kept, and %d in a brief list", whole, brief)
	}

	cat.History.Revoked[web.Public()] = true
	if n := withPaths(Filter{}); n != 3 {
		t.Errorf("%d descriptions are kept", n)
	}
	if all, err := cat.Snapshots(t.Context(), Filter{Brief: true}); err != nil || !all[6].Open || all[6].Info.Root != (seal.ChunkID{1}) {
		t.Errorf("a check would leave the last one out: %v", err)
	}
	if sources, err := cat.Sources(t.Context()); err != nil || len(sources) != 3 {
		t.Errorf("%d sources, %v", len(sources), err)
	}
	if deleted, err := cat.Deleted(t.Context(), entries); err != nil || !errors.Is(deleted[last.CID].Closed, ErrBulk) {
		t.Errorf("the last one in the trash is kept whole: %v", err)
	}
	if _, err := cat.Resolve(t.Context(), Latest, Filter{}); !errors.Is(err, ErrBulk) {
		t.Errorf("an older one passes as the latest: %v", err)
	}
	if snap, err := cat.Resolve(t.Context(), Latest, Filter{At: good.Time}); err != nil || snap.Link.CID != good.CID {
		t.Errorf("the latest before the theft: %.8s, %v", snap.ID(), err)
	}
	if snap, err := cat.Resolve(t.Context(), last.CID.Hex(), Filter{}); err != nil || !snap.Open {
		t.Errorf("by its ID: %v, %v", snap.Closed, err)
	}
}
