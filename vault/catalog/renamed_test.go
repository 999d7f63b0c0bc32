//go:build slow

package catalog

import (
	"bytes"
	"fmt"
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

// A machine that gets another name, once or for each backup, goes on with its sources: none is
// overdue while it is backed up, and each is when it is not any more. One that backs up others under
// their names has a source for each.
func TestMachineWithAnotherName(t *testing.T) {
	start := time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)
	night := func(n int) time.Time { return start.AddDate(0, 0, n) }
	id, err := seal.NewIdentity([32]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	v := ledgertest.NewVault("renamed", 1)
	device, vault := ident.NewPrivateKey([32]byte{2}), v.ID()
	for name, c := range map[string]struct {
		host    func(night int) []string
		given   bool // with --host
		paths   func(night int) string
		sources int
		overdue int // two nights after the last backup of any
		before  int // right after it
	}{
		"the same for ever":        {host: func(int) []string { return []string{"web"} }, sources: 1, overdue: 1},
		"another since night 10":   {host: func(n int) []string { return []string{[]string{"web", "shop"}[n/10]} }, sources: 1, overdue: 1},
		"another each time":        {host: func(n int) []string { return []string{fmt.Sprint("pod-", n)} }, sources: 1, overdue: 1},
		"two machines that it has": {given: true, host: func(int) []string { return []string{"web", "db"} }, sources: 2, overdue: 2},
		"two, of which one stops":  {given: true, host: func(n int) []string { return []string{"web", "db"}[:2-n/10] }, sources: 2, overdue: 2, before: 1},
		"two names in turn, as each network calls it": {
			host: func(n int) []string { return []string{[]string{"mac.home", "mac.office"}[n%2*(1-n/10)]} }, sources: 1, overdue: 1,
		},
		"two containers that share a device":         {host: func(int) []string { return []string{"3fa9c1", "b07d22"} }, sources: 2, overdue: 2},
		"two containers, of which one stops":         {host: func(n int) []string { return []string{"3fa9c1", "b07d22"}[:2-n/10] }, sources: 2, overdue: 2, before: 1},
		"two containers, of which one is made anew":  {host: func(n int) []string { return []string{"3fa9c1", []string{"b07d22", "c41e90"}[n/18]} }, sources: 2, overdue: 2},
		"one name in the week, another on Saturdays": {host: func(n int) []string { return []string{[]string{"mac.office", "mac.home"}[n%7/6]} }, sources: 1, overdue: 1},
		"another each time, and one more folder": {
			host: func(n int) []string { return []string{fmt.Sprint("pod-", n)} }, paths: func(n int) string { return []string{"/srv", "/etc,/srv"}[n/10] },
			sources: 1, overdue: 1,
		},
		"another, and other paths": {
			host: func(n int) []string { return []string{[]string{"web", "shop"}[n/10]} }, paths: func(n int) string { return []string{"/srv", "/home"}[n/10] },
			sources: 2, overdue: 2, before: 1,
		},
	} {
		s := New(replicatest.New(t, v), nil)
		s.Profile.Device, s.Profile.Identities = device, []seal.Identity{id}
		s.History.Enrol(ledger.Grant{Device: device.Public()}, ident.Signed{})
		bodies := map[string][]byte{}
		bodyOf := func(host, path string) []byte {
			if p := bodies[host+path]; p != nil {
				return p
			}
			snap, err := snapshot.SignSnapshot(device, snapshot.Snapshot{Vault: vault, Refs: vault, Lane: device.Public(), Host: host, OwnName: !c.given, Paths: bytes.Split([]byte(path), []byte(",")), Root: seal.ChunkID{1}})
			if err != nil {
				t.Fatal(err)
			}
			bodies[host+path] = sealedBody(t, snap, id.Recipient())
			return bodies[host+path]
		}
		add := func(at time.Time, host, path string) {
			l := history.Link{CID: ident.SumDagCBOR([]byte(at.String() + host)), Time: at}
			l.Entry = ledger.Entry{Kind: ledger.KindSnapshot, Lane: device.Public(), Height: s.History.Height(device.Public()) + 1, Source: snapshot.SourceID(seal.Keys{}, host, []string{path})}
			body := bodyOf(host, path)
			l.Entry.Body = ident.SumDagCBOR(body)
			s.History.CacheBody(l, body)
			s.History.Add(l)
		}
		for n := range 20 {
			for i, host := range c.host(n) {
				path := "/srv"
				if c.paths != nil {
					path = c.paths(n)
				}
				add(night(n).Add(time.Duration(i)*time.Minute), host, path)
			}
		}
		all, err := s.Sources(t.Context())
		if err != nil || len(all) != c.sources {
			t.Errorf("%s: %d sources, %v", name, len(all), err)
		}
		before, after := 0, 0
		for _, src := range all {
			if src.Overdue(night(19).Add(time.Hour)) {
				before++
			}
			if src.Overdue(night(21)) {
				after++
			}
		}
		if before != c.before || after != c.overdue {
			t.Errorf("%s: %d are overdue, and %d two nights later", name, before, after)
		}
	}
}

// sealedBody is the body of an entry, as far as whoever looks for its snapshot reads it.
func sealedBody(t *testing.T, snap ident.Signed, to seal.Recipient) []byte {
	t.Helper()
	plain, err := wire.Encode(snap)
	if err != nil {
		t.Fatal(err)
	}
	sealed, err := seal.SealBytes(plain, to)
	if err != nil {
		t.Fatal(err)
	}
	body, err := ledger.SnapshotBody{
		Segments: []ledger.NewSegment{{Descriptor: []byte{1}, Placement: []byte{0}}},
		Holders:  []ident.Signed{snap}, Receipts: []ident.Signed{snap}, Sealed: sealed, Refs: plain,
	}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return body
}
