//go:build slow

package backuprun_test

import (
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
)

// Objects, their replacements and a stream share one name. Automatic expiry takes only the stream's old snapshot.
func TestObjectsNeverExpire(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateWith(t, clienttest.NewNetwork(t, 4, 4), func(o *vault.CreateOptions) { o.Expiry = ledger.Expiry{After: 1, Newer: 1} })
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s := m.ReadyToCarry()
	defer s.Close()
	var all []ident.CID
	add := func(r backuprun.Result, err error) ident.CID {
		t.Helper()
		check(err)
		all = append(all, r.Final.Link.CID)
		return r.Final.Link.CID
	}
	named := func(text string, object bool) backuprun.Backup {
		return backuprun.Backup{Name: "stdin", Stream: strings.NewReader(text), Object: object}
	}
	old := add(backuprun.BackupUnderItsName(t.Context(), s, named("stored by an earlier release", true)))
	add(backuprun.Run(t.Context(), s, named("a contract", true)))
	add(backuprun.Run(t.Context(), s, named("an invoice", true)))
	dump := add(backuprun.Run(t.Context(), s, named("a dump", false)))
	_, err := backuprun.Run(t.Context(), s, named("the next dump", false))
	check(err)
	expiring := func() (ids []ident.CID) {
		t.Helper()
		due, _, err := s.Requests.ByExpiry(t.Context(), all, time.Now().Add(10*365*24*time.Hour))
		check(err)
		for _, some := range due {
			ids = append(ids, some...)
		}
		return ids
	}
	exposed, err := s.Catalog.ExposedObjects(t.Context(), s.Replica.DeviceLanes())
	if ids := expiring(); err != nil || len(exposed) != 1 || exposed[0].CID != old || len(ids) != 2 {
		t.Fatalf("%d objects are exposed, and %d snapshots can expire: %v", len(exposed), len(ids), err)
	}

	for range 2 { // the second adds no hold
		_, err = s.Begin(t.Context())
		check(err)
	}
	exposed, err = s.Catalog.ExposedObjects(t.Context(), s.Replica.DeviceLanes())
	if ids := expiring(); err != nil || len(exposed) != 0 || len(ids) != 1 || ids[0] != dump || s.Replica.History.Height(s.Replica.Device()) != 6 {
		t.Errorf("%d objects are exposed, %v can expire, the lane has %d entries: %v", len(exposed), ids, s.Replica.History.Height(s.Replica.Device()), err)
	}

	replacement, err := s.Catalog.Resolve(t.Context(), clienttest.CarryNamed(t, s, old.Hex(), snapshot.Compacted, ""), catalog.Filter{})
	if err != nil || replacement.Link.MayBeBackup() {
		t.Errorf("the replacement of an object has the source %x: %v", replacement.Link.Entry.Source, err)
	}
}
