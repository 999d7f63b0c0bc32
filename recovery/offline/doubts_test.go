//go:build slow

package offline

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/store"
)

// The first disk has a wrong bit in the salt, and no first charter is intact.
func TestWrongSaltIsPassedOver(t *testing.T) {
	w := newWreck(t)
	salt := w.open(1, 2).charters.chain.First().Salt
	w.remove("*.db", "ledger/*.db", "ledger/*/charter/[2-5]*")
	w.flip("ledger/*/charter/1", func(p []byte) int { return len(p) - 1 })
	path := filepath.Join(w.volume(1), "ledger", w.cfg.Vault.Hex(), "charter", "1")
	p := w.read(path)
	p[bytes.Index(p, salt[:])] ^= 1
	w.put(path, p)
	w.wantNewest(w.open(1, 2), Signed)
}

func (w *wreck) revoke(v *Vault, device ident.PublicKey) {
	body, err := ledger.RevokeBody{Device: device}.Encode()
	w.must(err)
	e := ledger.Entry{Vault: v.ID, Charter: v.charters.chain.Current().CID(), Height: 99, Prev: v.ID, Kind: ledger.KindRevoke, Body: ident.SumDagCBOR(body), Clock: w.named(v, newest).Link.Entry.Clock}
	signed, err := ledger.SignEntry(w.cfg.Entropy.OwnerKey(), e)
	w.must(err)
	p, err := ledger.Link{Entry: signed, Body: body}.Encode()
	w.must(err)
	w.put(filepath.Join(w.volume(2), "ledger", v.ID.Hex(), "entry", signed.CID().Hex()), p)
}

// A revoked device still has the key of the chunk IDs, and can sign with a key that was never revoked.
func TestRevokedDeviceWithNewKey(t *testing.T) {
	w := newWreck(t)
	v := w.open(1, 2)
	last := w.named(v, ofSecond)
	w.revoke(v, last.Link.Entry.Lane)
	// The root is found through the index part of a true metadata segment.
	meta, err := v.shelf.Locate(last.meta)
	w.must(err)
	thief := ledgertest.Key("thief")
	last.Link.Entry.Charter = v.charters.chain.Current().CID()
	w.enter(thief, last.Link.Entry, w.body(w.later(v, last, thief, last.Info.Root), meta.Descriptor))
	if c := w.wantNewest(w.open(1, 2), Certified); len(c.Passed) != 1 || !c.Passed[0].Revoked {
		t.Errorf("passed over: %+v", c.Passed)
	}
}

// A snapshot without an entry seems to come before the lane's last entry, which is of another source. Its backup
// has failed, or the ledger is old and a clock was wrong.
func TestNewestOfAFailedBackupIsNamed(t *testing.T) {
	w := newWreck(t)
	v, key := w.open(1, 2), w.deviceKey()
	last := w.named(v, newest)
	other := last
	other.Info.Host, last.Link.Entry.Charter = "other", v.charters.chain.Current().CID()
	w.enter(key, last.Link.Entry, w.plant(w.later(v, other, key, last.Info.Root)))

	info := last.Info
	info.Parent = last.Link.CID
	signed, err := snapshot.SignSnapshot(key, info)
	w.must(err)
	p, err := wire.Encode(signed)
	w.must(err)
	sealed, err := seal.SealBytes(p, v.ids[0].Recipient())
	w.must(err)
	w.plant(sealed)
	w.wantSigns(Signs{}, 1, 2) // the member that has its shard would have its entry
	w.must(os.Remove(w.cfg.Disks.Volumes[0].Votes()))
	c, err := w.open(1, 2).Newest(t.Context())
	if err != nil || len(c.Passed) != 1 || !c.Passed[0].Abandoned || c.Newer.Snapshots != 1 {
		t.Errorf("passed over: %+v, %v", c.Passed, err)
	}
}

// No disk has the newest entry, and a revoked device names that snapshot's metadata segment in an entry of its own.
func TestUncertifiedEntryHidesNoSnapshot(t *testing.T) {
	w := newWreck(t)
	v := w.open(1, 2)
	last, stolen := w.named(v, newest), w.named(v, ofSecond)
	w.revoke(v, stolen.Link.Entry.Lane)
	hidden, err := v.shelf.Locate(last.meta)
	w.must(err)
	own, err := v.shelf.Locate(stolen.meta)
	w.must(err)
	thief := ledgertest.Key("thief")
	stolen.Link.Entry.Charter = v.charters.chain.Current().CID()
	w.enter(thief, stolen.Link.Entry, w.body(w.later(v, stolen, thief, stolen.Info.Root), hidden.Descriptor, own.Descriptor))
	w.remove("ledger/*.db", "ledger/*/entry/"+last.ID()+"*")
	c, err := w.open(1, 2).Newest(t.Context())
	w.must(err)
	if got := c.Snapshots()[1]; got.Info.Time != last.Info.Time {
		t.Errorf("the older snapshot %.8s is chosen", got.ID())
	}
}

// A snapshot has no entry, and the file of its metadata segment lacks the outboard and a part of the trailer.
func TestGuessedTrailerHidesNoSnapshot(t *testing.T) {
	w := newWreck(t)
	body, err := ledger.ParseSnapshotBody(w.plant(bytes.Repeat([]byte{1}, 2*store.GroupSize)))
	w.must(err)
	w.each(w.shardsOf(ident.SumDagCBOR(body.Segments[0].Descriptor)), func(path string) {
		p := w.read(path)
		w.put(path, p[:len(p)-10])
	})
	if f := w.open(1, 2).Findings; f.Unexplained != 1 {
		t.Errorf("no sign of the snapshot: %+v", f)
	}
}

// No disk has the entry of a snapshot before the lane's last, which may have been of another source.
func TestGapInALane(t *testing.T) {
	w := newWreck(t)
	v := w.open(1, 2)
	absent, deleted := w.named(v, previous), w.named(v, released)
	wantGaps := func(want int) {
		t.Helper()
		if c, err := w.open(1, 2).Newest(t.Context()); err != nil || len(c.AfterGap) != want {
			t.Errorf("%d gaps, want %d; %v", len(c.AfterGap), want, err)
		}
	}
	w.remove("ledger/*.db", "ledger/*/entry/"+absent.ID()+"*", "ledger/*/entry/"+deleted.ID()+"*", w.shardsOf(deleted.meta))
	wantGaps(0) // one is found in its metadata segment, the other was deleted
	w.remove(w.shardsOf(absent.meta))
	wantGaps(1)
}

// A file system check has moved the only volume with a ledger.
func TestVolumeInLostAndFound(t *testing.T) {
	w := newWreck(t)
	moved := filepath.Join(w.dir, "moved")
	w.must(os.Rename(w.volume(1), moved))
	w.remove("*.db", "ledger")
	w.must(os.MkdirAll(filepath.Join(w.volume(1), "lost+found"), 0o700))
	w.must(os.Rename(moved, filepath.Join(w.volume(1), "lost+found", "#12")))
	w.wantNewest(w.open(1, 2), Certified)
}

func TestEmptiedSnapshotIsNotOfferedAsWhole(t *testing.T) {
	w := newWreck(t)
	v := w.open(1, 2)
	last := w.named(v, newest)
	before, _ := v.Earlier(t.Context(), last.Snapshot)
	for i, s := range v.Snapshots {
		if s.ID() == before.ID() {
			v.Snapshots[i].Info.Emptied = s.Info.Paths
		}
	}
	if s, ok := v.Earlier(t.Context(), last.Snapshot); !ok || s.ID() == before.ID() {
		t.Errorf("offered %.8s, %v", s.ID(), ok)
	}
	last.Info.Emptied = before.Info.Paths
	if s, _ := v.Earlier(t.Context(), last.Snapshot); s.ID() != before.ID() {
		t.Errorf("both lack the same source: offered %.8s", s.ID())
	}
}
