package main

import (
	"os"
	"strings"
	"testing"

	"holdfast/vault/snapshot"
)

// A database that is started on "ready" would replay the old journal, and remove it before the full restore looks.
func TestFirstIsNotReadyBesideALeftover(t *testing.T) {
	s := newShop(t)
	restore := []string{"restore", "latest", "--all-hosts", "--target", s.path("out"), "--first", "*.db"}
	s.backup("pos", "journal", []byte("old"))
	s.backup("pos", "sales.db", []byte("bread"))
	s.run(0, restore...)
	s.must(os.Remove(s.path("pos", "journal")))
	s.must(os.WriteFile(s.path("pos", "sales.db"), []byte("bread, rolls"), 0o600))
	s.must(os.WriteFile(s.path("notes"), []byte("notes"), 0o600))
	s.run(0, "backup", "--host", "pos", s.path("pos"), s.path("notes"))

	out, errs := s.run(3, restore...)
	if strings.Contains(out, "is ready") {
		t.Errorf("beside an outdated journal:\n%s", out)
	}
	before, _, _ := strings.Cut(errs, "left out of snapshot")
	s.has(before, "journal: "+errOutdated.Error(), "may not be ready")

	s.must(os.Remove(s.path("out", "pos", snapshot.PathIn(s.path("pos", "journal")))))
	out, _ = s.run(0, restore...)
	s.has(out, "is ready")
}
