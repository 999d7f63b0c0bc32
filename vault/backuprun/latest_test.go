//go:build slow

package backuprun

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/retention"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/check"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/index"
)

// TestLatestOfSeveralDevices: a stolen device that may only add gives its snapshots another
// machine's host and paths, and says that it holds that machine's object. Neither takes the
// place of what the machine itself has stored.
func TestLatestOfSeveralDevices(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, entropy := newOwned(t)
	job := Backup{Host: "db-01", Name: "dump.sql"}
	s := m.begin(t)
	good := storeText(t, s, job, 1)
	object := storeText(t, s, Backup{Name: "contract", Object: true}, 2)
	s.Close()
	machine := m.joinAs(t, entropy, "reader", ledger.Read)
	latest := func(m interrupted, f catalog.Filter) (catalog.Snapshot, error) {
		t.Helper()
		s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		if _, err := s.Replica.Sync(t.Context()); err != nil {
			t.Fatal(err)
		}
		return s.Catalog.Resolve(t.Context(), catalog.Latest, f)
	}
	if got, err := latest(machine, catalog.Filter{}); err != nil || got.ID() != good.ID() {
		t.Errorf("latest of the only device that has any: %.8s, %v", got.ID(), err)
	}

	thief := m.joinAs(t, entropy, "stolen", ledger.Append).begin(t)
	bad := storeText(t, thief, job, 3)
	c, _, err := sessionOf(thief).newCommit(t.Context(), Backup{Object: true, Name: "x", Stream: bytes.NewReader(bytesOf(4, 1000)), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	snap, _, err := c.reader.archive(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	snap.Object, snap.Paths = object.Snapshot.Object, nil
	for range 60 { // 2^60 paths
		twice := []snapshot.Node{{Name: []byte("a"), Type: snapshot.Dir, Mode: 0o755, Tree: snap.Root}, {Name: []byte("b"), Type: snapshot.Dir, Mode: 0o755, Tree: snap.Root}}
		tree, err := wire.Encode(struct {
			V     uint64          `cbor:"v"`
			Nodes []snapshot.Node `cbor:"nodes"`
		}{1, twice})
		if err == nil {
			snap.Root, err = c.writer.Tree(t.Context(), tree)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.finish(t.Context(), snap); err != nil {
		t.Fatal(err)
	}
	c.close()
	thief.Close()

	same := catalog.Filter{Hosts: []string{"db-01"}, Paths: []string{"/dump.sql"}}
	if got, err := latest(m, same); err != nil || got.ID() != good.ID() {
		t.Errorf("latest on the machine itself: %.8s of device %s, %v", got.ID(), got.Device, err)
	}
	if got, err := latest(machine, same); !errors.Is(err, catalog.ErrManyDevicesMatch) || !strings.Contains(err.Error(), "stolen (") || !strings.Contains(err.Error(), " x (") {
		t.Errorf("latest on another machine: %.8s, %v", got.ID(), err)
	}
	for device, want := range map[string]Result{"x": good, "stolen": bad} {
		same.Devices = []string{device}
		if got, err := latest(machine, same); err != nil || got.ID() != want.ID() || got.Device != device {
			t.Errorf("latest of device %s: %.8s of device %s, %v", device, got.ID(), got.Device, err)
		}
	}

	s = m.begin(t)
	found, err := s.Catalog.FindObject(t.Context(), object.Snapshot.Object)
	if err != nil || found.ID() != object.ID() {
		t.Errorf("the object is in %.8s, not %.8s: %v", found.ID(), object.ID(), err)
	}
	soon, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if h, err := check.Run(soon, s, check.Options{Trees: true}); err != nil || h.Snapshots != 4 || h.Missing != 0 || len(h.Broken) != 0 {
		t.Errorf("check: %+v, %v", h, err)
	}
	choice, err := s.Forget.Choose(t.Context(), forget.Forget{Policy: retention.Policy{Last: 1}})
	if err != nil || len(choice.Leave) != 0 || len(choice.Groups) != 2 {
		t.Errorf("another device's snapshot takes the place of this one's: %+v, %v", choice, err)
	}
}

// A thief claims to have stored an object again that the device had stored before the theft. Once the
// device is revoked, the true one is found, even if the index names only the thief's.
func TestObjectOfARevokedDevice(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, entropy := newOwned(t)
	stolen := m.joinAs(t, entropy, "stolen", ledger.Append).begin(t)
	object := storeText(t, stolen, Backup{Name: "contract", Object: true}, 1)
	c, _, err := sessionOf(stolen).newCommit(t.Context(), Backup{Object: true, Name: "contract", Stream: bytes.NewReader(bytesOf(2, 1000)), Program: "test"})
	must(t, err)
	snap, _, err := c.reader.archive(t.Context())
	must(t, err)
	snap.Object = object.Snapshot.Object
	claim, err := c.finish(t.Context(), snap)
	must(t, err)
	c.close()
	stolen.Close()

	s := m.begin(t)
	_, err = s.Registry.RevokeDevice(t.Context(), entropy, "stolen")
	must(t, err)
	head := claim.Final.Link
	listed := index.Listed{Height: head.Entry.Height, Entry: head.CID, Keys: len(s.Replica.Profile.Identities)}
	must(t, s.Replica.Index.AddObjects(head.Entry.Lane, listed, nil, map[ident.CID][]ident.CID{snap.Object: {head.CID}}))
	if found, err := s.Catalog.FindObject(t.Context(), snap.Object); err != nil || found.ID() != object.ID() || found.Info.Object != snap.Object {
		t.Errorf("the object is in %.8s, not %.8s: %v", found.ID(), object.ID(), err)
	}
}

// A machine without its cache has verified only the time of each lane's head. Its own closed snapshots
// are later than the time asked for, and so cannot be meant.
func TestLaterClosedSnapshotNeedsNoDevice(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, entropy := newOwned(t)
	job := Backup{Host: "db-01", Name: "dump.sql"}
	s := m.begin(t)
	good := storeText(t, s, job, 1)
	s.Close()
	s = m.joinAs(t, entropy, "new", ledger.Full).begin(t)
	storeText(t, s, job, 2)
	delete(s.Replica.History.Grants, s.Replica.Device()) // closes its snapshot
	must(t, s.Replica.ProveTime(t.Context(), &s.Replica.History.Lanes[good.Final.Link.Entry.Lane][0]))
	at := s.Replica.History.Lanes[good.Final.Link.Entry.Lane][0].Time
	for _, f := range []catalog.Filter{{At: at}, {At: at, Hosts: []string{job.Host}}} {
		s.Replica.History.Lanes[s.Replica.Device()][0].Time = time.Time{}
		if got, err := s.Catalog.Resolve(t.Context(), catalog.Latest, f); err != nil || got.ID() != good.ID() {
			t.Errorf("hosts %q: %.8s, %v", f.Hosts, got.ID(), err)
		}
	}
}

// A thief's trees can take hours to read. Choosing this device's own snapshot of a path fetches nothing of his.
func TestOwnLatestReadsNoOtherDevice(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, entropy := newOwned(t)
	thief := m.joinAs(t, entropy, "stolen", ledger.Append).begin(t)
	storeText(t, thief, Backup{Host: "a", Name: "dump.sql"}, 1)
	bad := storeText(t, thief, Backup{Host: "b", Name: "dump.sql"}, 2)
	thief.Close()
	s := m.begin(t)
	good := storeText(t, s, Backup{Name: "dump.sql"}, 3)
	if got, err := s.Catalog.Resolve(t.Context(), catalog.Latest, catalog.Filter{Holds: "/dump.sql"}); err != nil || got.ID() != good.ID() {
		t.Errorf("latest: %.8s of device %s, %v", got.ID(), got.Device, err)
	}
	if read, err := s.Replica.Index.Done(bad.Final.Link.CID); err != nil || read {
		t.Errorf("the thief's snapshot was read: %v", err)
	}
}
