//go:build slow

package commandtest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/errkind"
	"holdfast/snapshot/restorer"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault"
)

// The database sorts after another source's file, and after the files of --first: none of them is written.
func TestAnOpenDatabaseStopsEverySourceBeforeAnyIsWritten(t *testing.T) {
	effort.Slow(t)
	s, target := shoptest.New(t), t.TempDir()
	plant(s, s.Path("srv"), "a/page", "b/till.db", "b/till.log")
	s.Must(os.WriteFile(s.Path("srv", "b", "till.db"), []byte("SQLite format 3\x00"+strings.Repeat("x", 496)), 0o600))
	s.Run(0, "backup", s.Path("srv", "a"))
	s.Run(0, "backup", s.Path("srv", "b"))
	all := []string{"restore", "latest", "--all-hosts", "--target", target, "--overwrite", "always", "--first", "page"}
	s.Run(0, all...)
	found, err := filepath.Glob(filepath.Join(target, "*", s.Path("srv")))
	s.Must(err)
	srv := found[0]
	s.Must(os.Remove(srv + "/a/page"))
	log, err := os.Open(srv + "/b/till.log")
	s.Must(err)
	defer log.Close()
	db, err := os.Open(srv + "/b/till.db")
	s.Must(err)
	defer db.Close()

	s.Run(11, all...)
	if _, err := os.Stat(srv + "/a/page"); err == nil {
		t.Error("the other source was written")
	}
	session, snap := openLatest(s)
	r := vault.Restore{Path: s.Path("srv", "b"), Target: srv + "/b", Overwrite: restorer.Always}
	if _, err := session.Restore(t.Context(), snap, r); errkind.Of(err) != errkind.Busy || !errors.Is(err, vault.ErrDatabaseInUse) {
		t.Errorf("the library: %v", err)
	}
	r.OverwriteInUse = true
	_, err = session.Restore(t.Context(), snap, r)
	s.Must(err)
	s.Run(0, append(all, "--exclude", "till.db")...)
	s.Must(db.Close())
	s.Run(0, all...)
}
