//go:build slow

package commandtest

import (
	"os"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/snapshot"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault/restore"
)

// A database that is started on "ready" would replay the old journal, and remove it before the full restore looks.
func TestFirstIsNotReadyBesideALeftover(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	args := []string{"restore", "latest", "--all-hosts", "--target", s.Path("out"), "--first", "*.db"}
	s.Backup("pos", "journal", []byte("old"))
	s.Backup("pos", "sales.db", []byte("bread"))
	s.Run(0, args...)
	s.Must(os.Remove(s.Path("pos", "journal")))
	s.Must(os.WriteFile(s.Path("pos", "sales.db"), []byte("bread, rolls"), 0o600))
	s.Must(os.WriteFile(s.Path("notes"), []byte("notes"), 0o600))
	s.Run(0, "backup", "--host", "pos", s.Path("pos"), s.Path("notes"))

	out, errs := s.Run(3, args...)
	if strings.Contains(out, "is ready") {
		t.Errorf("beside an outdated journal:\n%s", out)
	}
	before, _, _ := strings.Cut(errs, "left out of snapshot")
	s.Has(before, "journal: "+restore.ErrOutdated.Error(), "may not be ready")

	s.Must(os.Remove(s.Path("out", "pos", snapshot.PathIn(s.Path("pos", "journal")))))
	out, _ = s.Run(0, args...)
	s.Has(out, "is ready")
}

// A restore that is killed has not yet given its last files and folders their times.
func TestLeftoversOfAKilledRestoreAreNamed(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	args := []string{"restore", "latest", "--all-hosts", "--target", s.Path("out")}
	out := func(name string) string { return s.Path("out", "pos", snapshot.PathIn(s.Path("pos", name))) }
	s.Must(os.MkdirAll(s.Path("pos", "wal"), 0o700))
	s.Must(os.WriteFile(s.Path("pos", "wal", "1"), []byte("old"), 0o600))
	s.Must(os.WriteFile(s.Path("pos", "journal"), []byte("old"), 0o600))
	s.Backup("pos", "sales.db", []byte("bread"))
	s.Run(0, args...)
	unflushed, later := time.Unix(318_281_828, 0), time.Now().Add(time.Hour) // the first is a restore's mark
	s.Must(os.Chtimes(out("journal"), unflushed, unflushed))
	s.Must(os.Chtimes(out("wal"), later, later))

	s.Must(os.Remove(s.Path("pos", "journal")))
	s.Must(os.RemoveAll(s.Path("pos", "wal")))
	s.Must(os.WriteFile(s.Path("notes"), []byte("notes"), 0o600))
	s.Run(0, "backup", "--host", "pos", s.Path("pos"), s.Path("notes"))
	_, errs := s.Run(3, args...)
	s.Has(errs, "journal: "+restore.ErrOutdated.Error(), "wal: "+restore.ErrOutdated.Error())

	for _, own := range []string{"journal", "wal/1"} { // as if a program had made them anew
		s.Must(os.Chtimes(out(own), later, later))
	}
	s.Run(0, args...)
}
