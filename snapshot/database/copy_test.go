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
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/ncruces/go-sqlite3"

	"holdfast/snapshot/database"
)

const (
	schema = "CREATE TABLE t(id INTEGER PRIMARY KEY, k, b); CREATE INDEX i ON t(k);"
	sale   = "INSERT INTO t(k, b) VALUES (randomblob(16), randomblob(3000)), (randomblob(16), randomblob(3000));"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func run(t *testing.T, c *sqlite3.Conn, sql string) {
	t.Helper()
	if err := c.Exec(sql); err != nil {
		t.Fatal(err)
	}
}

// open makes a database with two rows, under a name that a URI would misread.
func open(t *testing.T, mode string) (*sqlite3.Conn, string) {
	path := filepath.Join(t.TempDir(), "shop #1 100%.db")
	c := must(sqlite3.OpenFlags(path, sqlite3.OPEN_READWRITE|sqlite3.OPEN_CREATE))
	t.Cleanup(func() { c.Close() })
	run(t, c, "PRAGMA synchronous=off; PRAGMA journal_mode="+mode+";"+schema+sale)
	return c, path
}

// rowsInCopy copies a database, checks the copy, and counts its rows.
func rowsInCopy(t *testing.T, path string) int {
	t.Helper()
	return rowsInCopyBy(t, &database.Folder{Path: filepath.Join(t.TempDir(), "copies")}, path)
}

func rowsInCopyBy(t *testing.T, folder *database.Folder, path string) int {
	t.Helper()
	f, done, err := folder.Copy(t.Context(), path, must(os.Stat(path)))
	if err != nil {
		t.Fatal(err)
	}
	restored := filepath.Join(t.TempDir(), "restored")
	err = os.WriteFile(restored, must(io.ReadAll(f)), 0o600)
	if done(); err != nil || len(must(os.ReadDir(folder.Path))) > 0 {
		t.Fatalf("the copy is left: %v", err)
	}
	if err := database.Check(t.Context(), restored); err != nil {
		t.Fatal(err)
	}
	c := must(sqlite3.Open(restored))
	defer c.Close()
	stmt, _, err := c.Prepare("SELECT count(*) FROM t")
	if err != nil || !stmt.Step() {
		t.Fatal(err)
	}
	defer stmt.Close()
	return stmt.ColumnInt(0)
}

func keepingLocks(t *testing.T) *database.Folder {
	return &database.Folder{Path: filepath.Join(t.TempDir(), "copies"), KeepLocks: true}
}

// filesBeside returns the folder's files. Every reader writes to the -shm, so only its name counts.
func filesBeside(path string) map[string]string {
	files := map[string]string{}
	for _, e := range must(os.ReadDir(filepath.Dir(path))) {
		if files[e.Name()] = ""; !strings.HasSuffix(e.Name(), "-shm") {
			files[e.Name()] = string(must(os.ReadFile(filepath.Join(filepath.Dir(path), e.Name()))))
		}
	}
	return files
}

// crash returns a database as a power failure would leave it, with some of the files beside it.
func crash(t *testing.T, path string, suffixes ...string) string {
	left := filepath.Join(t.TempDir(), "left.db")
	for _, suffix := range append(suffixes, "") {
		if err := os.WriteFile(left+suffix, must(os.ReadFile(path+suffix)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return left
}

func TestCopyHasWhatWasCommittedAndChangesNothing(t *testing.T) {
	unfinished := "PRAGMA cache_size=1; BEGIN;" + strings.Repeat(sale, 50)
	for name, state := range map[string]struct {
		mode, then string
		left       []string // after a crash
		closed     bool
	}{
		"rollback journal":        {mode: "delete", then: "BEGIN;" + sale},
		"persistent journal":      {mode: "persist"},
		"only in the wal":         {mode: "wal", then: unfinished},
		"closed in wal mode":      {mode: "wal", closed: true},
		"crashed with a journal":  {mode: "delete", then: unfinished, left: []string{"-journal"}},
		"crashed with a wal":      {mode: "wal", then: unfinished, left: []string{"-wal", "-shm"}},
		"a wal without its index": {mode: "wal", left: []string{"-wal"}},
	} {
		t.Run(name, func(t *testing.T) {
			c, path := open(t, state.mode)
			if run(t, c, state.then); state.closed {
				c.Close()
			} else if state.left != nil {
				path = crash(t, path, state.left...)
			}
			before := filesBeside(path)
			if rows := rowsInCopy(t, path); rows != 2 {
				t.Errorf("the copy has %d rows", rows)
			}
			if runtime.GOOS == "linux" && rowsInCopyBy(t, keepingLocks(t), path) != 2 {
				t.Error("the copy that keeps locks has other rows")
			}
			if !maps.Equal(before, filesBeside(path)) {
				t.Error("the files of the database have changed")
			}
		})
	}
}

// The writer is SQLite in C, in another process. Each of its transactions adds two rows.
func TestCopyBesideTheRealSQLite(t *testing.T) {
	program, err := exec.LookPath("sqlite3")
	if err != nil {
		t.Skip("it needs the program sqlite3")
	}
	for _, mode := range []string{"delete", "wal"} {
		t.Run(mode, func(t *testing.T) {
			c, path := open(t, mode)
			c.Close()
			var complaints bytes.Buffer
			till := exec.CommandContext(t.Context(), program, "-bail", "-cmd", ".timeout 60000", path)
			till.Stderr = &complaints
			in, out := must(till.StdinPipe()), bufio.NewScanner(must(till.StdoutPipe()))
			if err := till.Start(); err != nil {
				t.Fatal(err)
			}
			const batch = 30
			for round := range 16 {
				folder := &database.Folder{Path: filepath.Join(t.TempDir(), "copies"), KeepLocks: round%2 == 1}
				fmt.Fprintln(in, "PRAGMA synchronous=off; PRAGMA wal_autocheckpoint=5;\n"+strings.Repeat(sale+"\n", batch)+"SELECT 'sold';")
				if rows := rowsInCopyBy(t, folder, path); rows%2 != 0 || rows < 2+2*batch*round {
					t.Errorf("round %d: the copy has %d rows", round, rows)
				}
				for out.Scan() && out.Text() != "sold" {
				}
			}
			if err := errors.Join(in.Close(), till.Wait()); err != nil {
				t.Fatal(err, complaints.String())
			}
		})
	}
}

func TestCopyRefuses(t *testing.T) {
	c, path := open(t, "delete")
	folder := database.Folder{Path: t.TempDir(), Wait: 20 * time.Millisecond}
	if _, _, err := folder.Copy(t.Context(), path, must(os.Stat(crash(t, path)))); err == nil {
		t.Error("another file than the one that the backup opened was copied")
	}
	run(t, c, "BEGIN EXCLUSIVE")
	if _, _, err := folder.Copy(t.Context(), path, must(os.Stat(path))); err == nil || !strings.Contains(err.Error(), "locked") {
		t.Errorf("a locked database: %v", err)
	}
}

func TestCheckTellsDamageFromWhatItDoesNotKnow(t *testing.T) {
	c, path := open(t, "delete")
	if err := c.CreateCollation("backwards", func(a, b []byte) int { return bytes.Compare(b, a) }); err != nil {
		t.Fatal(err)
	}
	run(t, c, "CREATE TABLE names(n TEXT COLLATE backwards UNIQUE); INSERT INTO names VALUES ('a'), ('b');")
	if err := database.Check(t.Context(), crash(t, path)); errors.Is(err, database.ErrDamaged) {
		t.Errorf("a collation of the program's own: %v", err)
	}
	c, path = open(t, "delete")
	old := must(os.ReadFile(path))
	run(t, c, sale)
	torn := must(os.ReadFile(path))
	copy(torn[2*4096:3*4096], old[2*4096:]) // the index of an earlier moment
	for name, content := range map[string][]byte{"torn": torn, "cut": old[:2*4096]} {
		if err := os.WriteFile(path+name, content, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := database.Check(t.Context(), path+name); !errors.Is(err, database.ErrDamaged) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestCheckOnlyDoubtsAnIndexThatItsProgramComputesDifferently(t *testing.T) {
	c, path := open(t, "delete")
	err := c.CreateFunction("lower", 1, sqlite3.DETERMINISTIC|sqlite3.INNOCUOUS, func(ctx sqlite3.Context, arg ...sqlite3.Value) {
		ctx.ResultText(strings.ToLower(arg[0].Text()))
	})
	if err != nil {
		t.Fatal(err)
	}
	run(t, c, "CREATE TABLE names(n); CREATE INDEX by_name ON names(lower(n)); INSERT INTO names VALUES ('ÖZIL'), ('anna');")
	if err := database.Check(t.Context(), crash(t, path)); !errors.Is(err, database.ErrDoubtful) || errors.Is(err, database.ErrDamaged) {
		t.Error(err)
	}
}
