package database_test

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"holdfast/snapshot/database"
)

func copyOf(t *testing.T, path string) ([]byte, error) {
	folder := database.Folder{Path: t.TempDir()}
	f, done, err := folder.Copy(t.Context(), path, must(os.Stat(path)))
	if err != nil {
		return nil, err
	}
	defer done()
	return io.ReadAll(f)
}

// scramble replaces a part of a file by noise, and returns the file.
func scramble(t *testing.T, path string, from, length int) []byte {
	f := must(os.OpenFile(path, os.O_WRONLY, 0))
	noise := make([]byte, length)
	must(rand.NewChaCha8([32]byte{byte(from)}).Read(noise))
	must(f.WriteAt(noise, int64(from)))
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	return must(os.ReadFile(path))
}

func TestAnyFileWithoutAJournalIsAtRestAndCopiedExactly(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, mode := range []string{"delete", "wal"} {
		c, sound := open(t, mode)
		c.Close()
		for range 40 {
			path := crash(t, sound)
			from, length := 16+random.IntN(1<<random.IntN(16)), random.IntN(1<<random.IntN(16))
			want := scramble(t, path, from, length)
			got, err := copyOf(t, path)
			if atRest := new(database.Folder).AtRest(t.Context(), path, must(os.Stat(path))); !atRest || !bytes.Equal(got, want) {
				t.Fatalf("%s, noise of %d bytes at %d: at rest: %v, %v", mode, length, from, atRest, err)
			}
		}
	}
}

func TestAtRest(t *testing.T) {
	for _, c := range []struct {
		mode, then string
		want       bool
	}{
		{"delete", "", true}, {"persist", "", true}, {"truncate", "", true},
		{"wal", "PRAGMA wal_checkpoint(truncate)", true},
		{"wal", "", false},
		{"memory", "PRAGMA cache_size=1; BEGIN;" + strings.Repeat(sale, 50), false},
	} {
		conn, path := open(t, c.mode)
		run(t, conn, c.then)
		before := filesBeside(path)
		if got := new(database.Folder).AtRest(t.Context(), path, must(os.Stat(path))); got != c.want || !maps.Equal(before, filesBeside(path)) {
			t.Errorf("%s, %.30s: %v, or its files have changed", c.mode, c.then, got)
		}
		if !c.want {
			continue
		}
		if got, err := copyOf(t, path); !bytes.Equal(got, must(os.ReadFile(path))) {
			t.Errorf("%s: the copy differs: %v", c.mode, err)
		}
	}
}

func TestJournalIsNotAppliedToWhatSQLiteCannotRead(t *testing.T) {
	c, sound := open(t, "wal")
	run(t, c, "CREATE TABLE n(n); PRAGMA wal_checkpoint(truncate); INSERT INTO n VALUES (1)")
	for _, left := range [][]string{{"-wal"}, {"-wal", "-shm"}} {
		for from, reason := range map[int]string{32: "encrypted", 4096: "damaged"} {
			path := crash(t, sound, left...)
			scramble(t, path, from, 4000)
			if _, err := copyOf(t, path); err == nil || !strings.Contains(err.Error(), reason) {
				t.Errorf("copy, %s, with %q: %v", reason, left, err)
			}
			if err := database.Check(t.Context(), path); err == nil || errors.Is(err, database.ErrDamaged) != (reason == "damaged") {
				t.Errorf("check, %s, with %q: %v", reason, left, err)
			}
		}
	}
}

func TestLockedDatabaseIsAtRestOnlyBesideAnUnusedJournal(t *testing.T) {
	spill := "PRAGMA cache_size=1; BEGIN;" + strings.Repeat(sale, 50)
	for _, c := range []struct {
		mode, then string
		want       bool
	}{
		{"truncate", "", true}, {"persist", "", true}, {"delete", "", true}, {"wal", "PRAGMA wal_checkpoint(truncate)", true},
		{"truncate", spill, false}, {"wal", "", false}, {"memory", "", false}, {"off", spill, false},
	} {
		conn, path := open(t, c.mode)
		run(t, conn, "PRAGMA locking_mode=exclusive;"+sale+c.then)
		if got := new(database.Folder).AtRest(t.Context(), path, must(os.Stat(path))); got != c.want {
			t.Errorf("%s, %.30s: %v", c.mode, c.then, got)
		}
	}
}
