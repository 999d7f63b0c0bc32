//go:build slow

package backuprun

import (
	"testing"
	"time"

	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// Only what a machine calls itself may be another name of the same machine.
func TestWhoseNameAHostIs(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	s := vault.Over(&replica.Replica{Options: local.Options{Now: time.Now}, Profile: local.Profile{Device: ident.NewPrivateKey([32]byte{1})}})
	for _, host := range []string{"", "db"} {
		snap, _, err := sessionOf(s).describe(Backup{Paths: []string{"/srv"}, Host: host})
		if err != nil || snap.Host == "" || snap.OwnName != (host == "") {
			t.Errorf("--host %q: host %q, its own name: %v, %v", host, snap.Host, snap.OwnName, err)
		}
	}
}

// A list of files is another source than the folder that it names, and than another list in it.
func TestSourceOfList(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	id := func(given ...string) [16]byte {
		c := &subject{subjectSession: sessionOf(vault.Over(&replica.Replica{})), common: snapshot.Snapshot{Host: "web", Paths: [][]byte{[]byte("/srv")}}, given: given}
		c.common.Within = given[0] != "/srv"
		return c.source()
	}
	if folder, a, b := id("/srv"), id("/srv/1", "/srv/2"), id("/srv/2", "/srv/3"); folder == a || a == b || a != id("/srv/2", "/srv/1") {
		t.Error("members would let go of a folder for lists of its files, or of a list for another one")
	}
}
