//go:build slow

package commandtest

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/dev/effort"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/testnet/stories/shoptest"
)

// onReady is standard output that starts a program when --first says so.
type onReady func()

func (start onReady) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("is ready")) {
		start()
	}
	return len(p), nil
}

func TestOlderSourceWritesNothingThatANewerOneHas(t *testing.T) {
	effort.Slow(t)
	s, db := shoptest.New(t), clitest.Noise(3<<20)
	s.Backup("pos", "db", []byte("old"))
	s.Backup("pos", "wal", []byte("old"))
	before := s.ShardFiles()
	s.Must(os.WriteFile(s.Path("pos", "db"), db, 0o600))
	s.Must(os.WriteFile(s.Path("notes"), nil, 0o600))
	s.Run(0, "backup", "--host", "pos", s.Path("pos"), s.Path("notes"))
	restore := []string{"restore", "latest", "--all-hosts", "--target", s.Path("out")}

	wal := s.Path("out", "pos", snapshot.PathIn(s.Path("pos", "wal")))
	for _, run := range []string{"a new", "a filled"} {
		a, _, errs := clitest.New()
		a.Out = onReady(func() { s.Must(os.Remove(wal)) })
		code := root.Execute(t.Context(), append(restore, "--first", "pos", "--overwrite", "never"), a)
		if _, err := os.Stat(wal); code != 0 || err == nil {
			t.Errorf("%s target: exit %d, and a consumed journal: %v\n%s", run, code, err, errs)
		}
		s.Run(0, restore...)
	}

	for _, p := range s.ShardFiles() {
		if info, err := os.Stat(p); err == nil && info.Size() > 100<<10 && !slices.Contains(before, p) {
			s.Must(os.Remove(p))
		}
	}
	s.Run(0, restore...)
	if !bytes.Equal(db, s.Restored(s.Path("out"), "pos", "db")) {
		t.Error("the last copy of a file was rolled back")
	}
	if _, errs := s.Run(22, append(restore, "--target", s.Path("other"))...); !strings.Contains(errs, "older versions") {
		t.Errorf("no word of the older source:\n%s", errs)
	}
}

func TestRecoveryNoticesOtherSnapshotsInItsTarget(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	again := []string{"recover", "--phrase-file", s.Kit, "--name", "again", "--target", s.Path("out")}
	s.Backup("pos", "db", []byte("old"))
	reported := append(slices.Clone(again), "--target", s.Path("second"), "--report", s.Path("report"))
	s.Run(0, reported...)
	s.Run(0, again...)
	if _, errs := s.Run(0, again...); strings.Contains(errs, "earlier run") {
		t.Errorf("with the same snapshot:\n%s", errs)
	}
	s.Must(os.WriteFile(s.Path("pos", "db"), []byte("newer"), 0o600))
	s.Run(0, "backup", "--vault", "shop", "--host", "pos", s.Path("pos"))
	s.Must(os.WriteFile(s.Path("out", "pos", snapshot.PathIn(s.Path("pos", "db"))), []byte("edited"), 0o600))
	_, errs := s.Run(3, again...)
	s.Has(errs, "an earlier run restored other snapshots", "an empty --target")
	_, errs = s.Run(0, reported...)
	s.Has(errs, "an earlier run restored other snapshots")
	s.Has(string(s.Restored(s.Path("second"), "pos", "db")), "newer")
	if _, errs := s.Run(0, append(reported, "--target", s.Path("third"))...); strings.Contains(errs, "earlier run") {
		t.Errorf("in an empty target:\n%s", errs)
	}
	_, errs = s.Run(0, append(again, "--overwrite", "if-changed")...)
	s.Has(errs, "an earlier run restored other snapshots")
}

func TestOlderVersionGivesWayInEveryRun(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	night := func(dump string) {
		s.Must(os.WriteFile(s.Path(dump), nil, 0o600))
		s.Run(0, "backup", "--host", "pos", s.Path("pos"), s.Path(dump))
	}
	s.Backup("pos", "db", []byte("old"))
	s.Run(0, "restore", "latest", "--all-hosts", "--target", s.Path("out"))
	s.Must(os.WriteFile(s.Path("pos", "db"), []byte("newer"), 0o600))
	night("monday")
	s.Must(os.Rename(s.Path("pos", "db"), s.Path("pos", "the disk is away")))
	night("tuesday")
	s.On("new")
	s.Run(0, "recover", "--phrase-file", s.Kit, "--target", s.Path("out"))
	s.Run(0, "restore", "latest", "--all-hosts", "--target", s.Path("out"), "--report", s.Path("report"))
	if db, report := s.Restored(s.Path("out"), "pos", "db"), s.Read(s.Path("report")); string(db) != "newer" || strings.Contains(report, `"restored"`) {
		t.Errorf("%q after\n%s", db, report)
	}
}

func TestConflictsBetweenSourcesAreNamed(t *testing.T) {
	s := shoptest.New(t)
	for _, dir := range []string{"moved", "away"} {
		s.Must(os.MkdirAll(s.Path("srv", dir), 0o700))
		s.Must(os.WriteFile(s.Path("srv", dir, "db"), []byte("old"), 0o600))
	}
	s.Run(0, "backup", s.Path("srv", "moved"), s.Path("srv", "away"))
	s.Must(os.Truncate(s.Path("srv", "away", "db"), 0))
	s.Must(os.Rename(s.Path("srv", "moved"), s.Path("srv", "v2")))
	if err := os.Symlink("v2", s.Path("srv", "moved")); err != nil {
		t.Skip(err)
	}
	s.Run(0, "backup", "--allow-empty", s.Path("srv"))
	_, errs := s.Run(0, "restore", "latest", "--all-hosts", "--target", s.Path("out"), "--first", "db")
	s.Has(errs, restorer.ErrLinkNow.Error(), restorer.ErrEmptyNow.Error(), "may not be ready")
}

func TestFullerJobIsNamed(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	s.Backup("pos", "photo", []byte("bread"))
	s.Backup("pos", "db", []byte("rolls"))
	restore := []string{"restore", "latest", "--all-hosts", "--target", s.Path("out"), "--first", "pos"}
	hourly := []string{"backup", "--host", "pos", "--tag", "job:hourly", "--exclude", "photo", s.Path("pos")}
	s.Run(0, hourly...)
	_, errs := s.Run(0, restore...)
	if s.Has(errs, "may not be ready"); strings.Count(errs, "excludes files that snapshot") != 1 {
		t.Errorf("the fuller backup by hand is not named once:\n%s", errs)
	}
	s.Run(0, "backup", "--host", "pos", "--tag", "job:hourly,early", s.Path("pos"))
	s.Run(0, hourly...)
	s.Run(0, restore...) // the same job had other tags then
	s.Run(0, "backup", "--host", "pos", "--tag", "job:nightly", s.Path("pos"))
	s.Run(0, hourly...)
	_, errs = s.Run(3, restore...)
	s.Has(errs, "excludes files that snapshot")
	s.Run(0, "backup", "--host", "pos", s.Path("pos"))
	out, _ := s.Run(0, restore...)
	s.Has(out, "is ready")
}
