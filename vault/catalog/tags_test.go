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
)

// tagVault is a vault in which devices whose names begin with "admin" have full rights.
type tagVault struct {
	*Catalog
	t   *testing.T
	now time.Time
}

func newTagVault(t *testing.T) (*tagVault, history.Link) {
	v := &tagVault{newReader(t), t, ledgertest.Start()}
	return v, v.add("web", [16]byte{1}, snapshot.Snapshot{Tags: []string{"old"}})
}

func (v *tagVault) must(p []byte, err error) []byte {
	v.t.Helper()
	if err != nil {
		v.t.Fatal(err)
	}
	return p
}

func (v *tagVault) add(name string, source [16]byte, info snapshot.Snapshot) history.Link {
	lane, rights := ledgertest.Key(name).Public(), ledger.Append
	if strings.HasPrefix(name, "admin") {
		rights = ledger.Full
	}
	refs := v.must(ledger.Set{Lane: lane}.With(lane, ident.CID{}, ledger.NewSpans(0)).Full().Encode())
	info.Vault, info.Lane, info.Host, info.Root, info.Refs = v.Vault(), lane, name, seal.ChunkID{1}, ident.SumDagCBOR(refs)
	info.Paths = [][]byte{[]byte("/srv")}
	signed, err := snapshot.SignSnapshot(ledgertest.Key(name), info)
	v.must(nil, err)
	body := v.must(ledger.SnapshotBody{
		V: 1, Segments: []ledger.NewSegment{{Descriptor: refs, Placement: []byte{0}}}, Holders: []ident.Signed{signed}, Receipts: []ident.Signed{signed}, Refs: refs,
		Sealed: v.must(seal.SealBytes(wire.MustEncode(signed), v.Profile.Identities[0].Recipient())),
	}.Encode())
	v.now = v.now.Add(time.Hour)
	v.History.Enrol(ledger.Grant{Device: lane, Rights: rights}, ident.Signed{})
	return v.link(ledger.Entry{Kind: ledger.KindSnapshot, Lane: lane, Source: source}, body)
}

func (v *tagVault) link(e ledger.Entry, body []byte) history.Link {
	e.Height, e.Body = v.History.Height(e.Lane)+1, ident.SumDagCBOR(body)
	l := history.Link{CID: e.Body, Time: v.now, Entry: e}
	v.History.Add(l)
	v.History.CacheBody(l, body)
	return l
}

func (v *tagVault) get(l history.Link) Snapshot {
	snap, err := v.Resolve(v.t.Context(), l.CID.Hex(), Filter{})
	v.must(nil, err)
	return snap
}

func (v *tagVault) set(by string, l history.Link, tags ...string) history.Link {
	_, change := TagEdit{Clear: true, Add: tags}.On(v.get(l))
	return v.add(by, history.TagSource(), snapshot.Snapshot{Retag: []snapshot.Retag{change}})
}

func (v *tagVault) want(l history.Link, tags string) {
	v.t.Helper()
	if snap := v.get(l); strings.Join(snap.Info.Tags, ",") != tags || snap.TagDoubt != nil {
		v.t.Errorf("tags %q, want %s (%v)", snap.Info.Tags, tags, snap.TagDoubt)
	}
}

func TestWhoseTagsCount(t *testing.T) {
	v, snap := newTagVault(t)
	v.set("till", snap, "false")
	v.want(snap, "old")
	v.set("admin2", snap, "own")
	v.want(snap, "own")
	record := v.set("admin", snap, "new")
	v.Releases.Forgotten = map[ident.CID][]ident.CID{record.CID: {record.CID}}
	v.want(snap, "new")
	v.History.Revoked[record.Entry.Lane] = true
	v.want(snap, "own,new")
	v.set("admin2", snap, "a")
	v.now = ledgertest.Start() // a lane's order holds against the clock
	v.set("admin2", snap, "b")
	v.want(snap, "b")

	if all, err := v.Snapshots(t.Context(), Filter{Objects: true}); err != nil || len(all) != 1 {
		t.Errorf("%d snapshots, %v", len(all), err)
	}
	if all, err := v.Sources(t.Context()); err != nil || len(all) != 1 || !all[0].Last.Equal(snap.Time) {
		t.Errorf("sources %+v, %v", all, err)
	}
}

func TestTagsFollowCarriedSnapshots(t *testing.T) {
	v, snap := newTagVault(t)
	thief := v.set("admin-stolen", snap)
	carried := v.add("admin", [16]byte{1}, v.get(snap).CarriedAs(snapshot.Compacted))
	v.set("admin", snap, "late")
	v.want(carried, "late")
	v.History.Revoked[thief.Entry.Lane] = true
	v.want(carried, "old,late")

	claim := v.add("till", [16]byte{1}, v.get(snap).CarriedAs(snapshot.Compacted))
	v.set("admin", claim)
	v.want(claim, "")
	v.want(snap, "old,late")
}

func TestOldRemovalIsNotRepeatedAfterSeveralCarriers(t *testing.T) {
	v, snap := newTagVault(t)
	carry := func(by string) { snap = v.add(by, [16]byte{1}, v.get(snap).CarriedAs(snapshot.Rewritten)) }
	carry("admin")
	v.set("admin", snap)
	carry("admin2")
	v.set("admin2", snap, "old")
	carry("admin3")
	v.want(snap, "old")
	carry("admin")
	v.want(snap, "old")
	v.set("admin", snap)
	v.want(snap, "")
}

func TestUnreadableTagRecord(t *testing.T) {
	v, snap := newTagVault(t)
	v.add("till", history.TagSource(), snapshot.Snapshot{})
	v.want(snap, "old")
	bad := v.add("admin", history.TagSource(), snapshot.Snapshot{})
	if err := v.get(snap).TagDoubt; !errors.Is(err, ErrTagsUnknown) {
		t.Errorf("no doubt: %v", err)
	}
	v.Releases.Forgotten = map[ident.CID][]ident.CID{bad.CID: {bad.CID}}
	v.want(snap, "old")

	v.set("admin", snap, "new")
	v.History.Revoked[bad.Entry.Lane], v.mostBulk = true, 1
	if err := v.get(snap).TagDoubt; !errors.Is(err, ErrTagsUnknown) {
		t.Errorf("no doubt beyond the limit of a revoked device: %v", err)
	}
}

func TestTagsOutlastLoweredRights(t *testing.T) {
	v, snap := newTagVault(t)
	lane := v.set("admin", snap, "new").Entry.Lane
	grant := ledgertest.NewVault("shop", 1).Grant(ledgertest.Key("admin"), ledger.Full)
	v.link(ledger.Entry{Kind: ledger.KindEnrol, Lane: v.Charter().Owner}, v.must(ledger.EnrolBody{Grant: grant}.Encode()))
	v.History.Enrol(ledger.Grant{Device: lane, Rights: ledger.Append}, ident.Signed{})
	v.want(snap, "old,new")
}

// A thief could otherwise take an archive from under --keep-tag, move it under --tag, or stop the policy.
func TestAppendDeviceChangesNoTags(t *testing.T) {
	v, snap := newTagVault(t)
	v.set("admin", snap, "old", "year-end")
	carried := v.add("admin", [16]byte{1}, v.get(snap).CarriedAs(snapshot.Compacted))
	v.set("web", snap, "job:nightly")
	v.add("web", history.TagSource(), snapshot.Snapshot{})
	v.want(snap, "old,year-end")
	v.want(carried, "old,year-end")
}

func TestLoweredDeviceRemovesNoTags(t *testing.T) {
	v, snap := newTagVault(t)
	enrol := func(rights ledger.Rights) {
		v.now = v.now.Add(time.Hour)
		grant := ledgertest.NewVault("shop", 1).Grant(ledgertest.Key("web"), rights)
		v.link(ledger.Entry{Kind: ledger.KindEnrol, Lane: v.Charter().Owner}, v.must(ledger.EnrolBody{Grant: grant}.Encode()))
	}
	enrol(ledger.Full)
	v.set("web", snap, "year-end")
	enrol(ledger.Append)
	v.set("web", snap)
	v.want(snap, "year-end")
	enrol(ledger.Append) // as for a new quota
	v.want(snap, "year-end")
}
