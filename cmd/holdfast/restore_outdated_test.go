package main

import (
	"os"
	"strings"
	"testing"
	"time"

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

// A restore that is killed has not yet given its last files and folders their times.
func TestLeftoversOfAKilledRestoreAreNamed(t *testing.T) {
	s := newShop(t)
	restore := []string{"restore", "latest", "--all-hosts", "--target", s.path("out")}
	out := func(name string) string { return s.path("out", "pos", snapshot.PathIn(s.path("pos", name))) }
	s.must(os.MkdirAll(s.path("pos", "wal"), 0o700))
	s.must(os.WriteFile(s.path("pos", "wal", "1"), []byte("old"), 0o600))
	s.must(os.WriteFile(s.path("pos", "journal"), []byte("old"), 0o600))
	s.backup("pos", "sales.db", []byte("bread"))
	s.run(0, restore...)
	unflushed, later := time.Unix(318_281_828, 0), time.Now().Add(time.Hour) // the first is a restore's mark
	s.must(os.Chtimes(out("journal"), unflushed, unflushed))
	s.must(os.Chtimes(out("wal"), later, later))

	s.must(os.Remove(s.path("pos", "journal")))
	s.must(os.RemoveAll(s.path("pos", "wal")))
	s.must(os.WriteFile(s.path("notes"), []byte("notes"), 0o600))
	s.run(0, "backup", "--host", "pos", s.path("pos"), s.path("notes"))
	_, errs := s.run(3, restore...)
	s.has(errs, "journal: "+errOutdated.Error(), "wal: "+errOutdated.Error())

	for _, own := range []string{"journal", "wal/1"} { // as if a program had made them anew
		s.must(os.Chtimes(out(own), later, later))
	}
	s.run(0, restore...)
}
