//go:build slow

package catalog

import (
	"errors"
	"strings"
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/seal"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// TestLatestIsHighest: of two snapshots of a device the later one has the higher entry, also
// where the members' clocks had it otherwise.
func TestLatestIsHighest(t *testing.T) {
	s := New(&replica.Replica{Profile: local.Profile{Device: ledgertest.Key("laptop")}}, nil)
	var byTime []Snapshot
	for i, height := range []int64{1, 3, 2} {
		l := history.Link{Entry: ledger.Entry{Lane: s.Device(), Height: height}, Time: ledgertest.Start().Add(time.Duration(i) * time.Minute)}
		byTime = append(byTime, Snapshot{Link: l, Open: true})
	}
	if got, err := s.latest(byTime, nil, Filter{}); err != nil || got.Link.Entry.Height != 3 {
		t.Errorf("height %d, %v", got.Link.Entry.Height, err)
	}
}

// A machine backs up under a key that has not reached it yet. Another device has claimed its host and path before.
func TestClosedOwnSnapshotYieldsToNoOther(t *testing.T) {
	cat, thief := newReader(t), ledgertest.Key("thief")
	var warned string
	cat.Options.Warn = func(text string) { warned += text }
	forged, old := addSnapshot(t, cat, thief, "/srv"), cat.Profile.Identities
	cat.Profile.Identities = []seal.Identity{identity(t, 2)}
	own := addSnapshot(t, cat, cat.Profile.Device, "/srv")
	cat.Profile.Identities = old

	for _, f := range []Filter{{}, {Holds: "/srv"}, {Hosts: []string{"web"}}} {
		if _, err := cat.Resolve(t.Context(), Latest, f); !errors.Is(err, ErrManyDevicesMatch) || !strings.Contains(err.Error(), own.CID.Hex()[:8]) {
			t.Errorf("latest with %+v: %v", f, err)
		}
	}
	if snap, err := cat.Resolve(t.Context(), Latest, Filter{Devices: []string{thief.Public().String()}}); err != nil || snap.Link.CID != forged.CID {
		t.Errorf("latest of the named device: %.8s, %v", snap.ID(), err)
	}
	cat.Profile.Device = ledgertest.Key("third")
	if _, err := cat.Resolve(t.Context(), Latest, Filter{}); err != nil || !strings.Contains(warned, own.CID.Hex()[:8]) {
		t.Errorf("on a third machine: %v, with the warning %q", err, warned)
	}
}

// The same theft, and a restore of all hosts whose filter matches only the thief's snapshot.
func TestAllHostsCountsClosedOwnSnapshot(t *testing.T) {
	cat, thief := newReader(t), ledgertest.Key("thief")
	addSnapshot(t, cat, thief, "/srv")
	addSnapshot(t, cat, thief, "/srv") // its entry names another source than this device's
	old := cat.Profile.Identities
	cat.Profile.Identities = []seal.Identity{identity(t, 2)}
	own := addSnapshot(t, cat, cat.Profile.Device, "/srv")
	cat.Profile.Identities = old

	for _, f := range []Filter{{}, {Hosts: []string{"web"}}, {Paths: []string{"/srv"}}} {
		if h, err := cat.AllHosts(t.Context(), f); err != nil || len(h.Closed) != 1 || h.Closed[0].Link.CID != own.CID {
			t.Errorf("hosts %q, paths %q: %d skipped, %v", f.Hosts, f.Paths, len(h.Closed), err)
		}
		f.Devices = []string{thief.Public().String()}
		if h, err := cat.AllHosts(t.Context(), f); err != nil || len(h.Closed) != 0 {
			t.Errorf("hosts %q, paths %q of the named device: %d skipped, %v", f.Hosts, f.Paths, len(h.Closed), err)
		}
	}
}
