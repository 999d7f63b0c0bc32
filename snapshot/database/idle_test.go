package database_test

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"holdfast/snapshot/database"
)

// holder is SQLite in C, in another process, that keeps a database locked.
type holder struct {
	in  io.Writer
	out *bufio.Scanner
}

// hold returns a database with four rows, of which the holder has added two.
func hold(t *testing.T, mode string) (holder, string) {
	h, path := startHolder(t)
	h.run("PRAGMA journal_mode=" + mode + ";" + sale)
	return h, path
}

// startHolder returns a database with two rows, which was last written a day before its holder started.
func startHolder(t *testing.T) (holder, string) {
	program, err := exec.LookPath("sqlite3")
	if err != nil {
		t.Skip("it needs the program sqlite3")
	}
	c, path := open(t, "delete")
	c.Close()
	if err := os.Chtimes(path, time.Time{}, time.Now().Add(-24*time.Hour)); err != nil {
		t.Fatal(err)
	}
	var complaints bytes.Buffer
	cmd := exec.Command(program, "-bail", path)
	cmd.Stderr = &complaints
	in := must(cmd.StdinPipe())
	h := holder{in, bufio.NewScanner(must(cmd.StdoutPipe()))}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(in.Close(), cmd.Wait()); err != nil {
			t.Error(err, complaints.String())
		}
	})
	h.run("PRAGMA locking_mode=exclusive;")
	return h, path
}

func (h holder) run(sql string) {
	fmt.Fprintln(h.in, sql+"\nSELECT 'done';")
	for h.out.Scan() && h.out.Text() != "done" {
	}
}

func spill() string { return "PRAGMA cache_size=1; BEGIN;" + strings.Repeat(sale+"\n", 50) }

func TestIdleLockedDatabaseIsCopiedAtItsLastCommit(t *testing.T) {
	for _, mode := range []string{"wal", "delete", "truncate", "persist"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			h, path := hold(t, mode)
			for _, then := range []string{"", spill()} {
				h.run(then)
				before := filesBeside(path)
				if rows := rowsInCopy(t, path); rows != 4 || !maps.Equal(before, filesBeside(path)) {
					t.Errorf("%.30q: the copy has %d rows, or the files have changed", then, rows)
				}
			}
		})
	}
}

func TestLockedDatabaseWithoutItsJournalOnDiskIsNeverCalledSound(t *testing.T) {
	for _, mode := range []string{"memory", "off"} {
		h, path := hold(t, mode)
		h.run(spill())
		for _, hasLeftover := range []bool{false, true} {
			if hasLeftover {
				yesterday := time.Now().Add(-24 * time.Hour)
				if err := errors.Join(os.WriteFile(path+"-journal", nil, 0o600), os.Chtimes(path+"-journal", yesterday, yesterday)); err != nil {
					t.Fatal(err)
				}
			}
			folder, info := database.Folder{Path: t.TempDir(), Wait: 20 * time.Millisecond}, must(os.Stat(path))
			if _, _, err := folder.Copy(t.Context(), path, info); err == nil || new(database.Folder).AtRest(t.Context(), path, info) {
				t.Errorf("%s, beside an old journal: %v: it was accepted", mode, hasLeftover)
			}
		}
	}
}

// Time stamps in the past make the program seem idle, so that copies begin while it writes.
func TestLockedDatabaseIsNeverCopiedInTheMiddleOfAWrite(t *testing.T) {
	for _, mode := range []string{"wal", "truncate"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			h, path := hold(t, mode)
			h.run("PRAGMA synchronous=off; PRAGMA wal_autocheckpoint=5; PRAGMA cache_size=1;")
			const batch = 30
			for round := range 3 {
				fmt.Fprintln(h.in, strings.Repeat(sale+"\n", batch))
				for _, suffix := range []string{"-wal", "-journal", ""} { // a journal that is older than its database is a leftover
					_ = os.Chtimes(path+suffix, time.Time{}, time.Unix(1e9, 0)) // one of the journals is absent
				}
				if rows := rowsInCopy(t, path); rows%2 != 0 || rows < 4+2*batch*round {
					t.Errorf("round %d: the copy has %d rows", round, rows)
				}
				h.run("")
			}
		})
	}
}
