package dbfolder

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/snapshot/dblog"
	"holdfast/snapshot/dblog/dblogtest"
)

const (
	firstWAL = "000000020000000000000005"
	label    = "START WAL LOCATION: 0/500028 (file " + firstWAL + ")\n"
)

var (
	postgres = dblog.Server{Product: dblog.PostgreSQL, Major: "15", ID: "77/2", SegmentSize: 1 << 20}
	mysql    = dblog.Server{Product: dblog.MySQL, Major: "9.6", ID: "1"}
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func baseOf(content []byte) Base {
	return Base{int64(len(content)), func(_ context.Context, w io.Writer) error { _, err := w.Write(content); return err }}
}

// jobOf has one record with ten bytes of each file.
func jobOf(t testing.TB, server dblog.Server, base []byte, files ...string) Job {
	now := time.Now()
	r := dblog.Record{Host: "db", Server: server, Start: dblog.Position{File: files[0]}, First: now.Unix(), Since: now.Unix()}
	r.Base = dblog.Base{Snapshot: "ab", FirstFile: files[0]}
	for _, file := range files {
		r.Pieces = append(r.Pieces, dblog.Piece{At: dblog.Position{File: file}, Length: 10})
		r.Data = append(r.Data, "0123456789"...)
	}
	r.Marks = []dblog.Position{r.End()}
	o, err := dblog.Encode(r)
	must(t, err)
	archive := &dblogtest.Archive{}
	archive.Put(o.Key, o.Body, now)
	p, err := dblog.Find(t.Context(), archive, dblog.Query{})
	must(t, err)
	return Job{Point: p, Archive: archive, Base: baseOf(base)}
}

// tarOf is a base of PostgreSQL. Changes are pairs of a name and a content; "-" leaves a file out, and "@" begins a link.
func tarOf(changes ...string) []byte {
	files := append([]string{labelName, label, versionName, "15\n", "base/1/1259", "rows", controlName, string(binary.NativeEndian.AppendUint64(nil, 77))}, changes...)
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for i := 0; i < len(files); i += 2 {
		name, content := files[i], files[i+1]
		if content == "-" || slices.Contains(files[i+2:], name) {
			continue
		}
		h := &tar.Header{Name: name, Mode: 0o4777, Size: int64(len(content))}
		if to, isLink := strings.CutPrefix(content, "@"); isLink {
			h.Typeflag, h.Linkname, h.Size, content = tar.TypeSymlink, to, 0, ""
		}
		w.WriteHeader(h)
		io.WriteString(w, content)
	}
	w.Close()
	return out.Bytes()
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return string(content)
}

func TestDataFolderIsMadeSafeToStart(t *testing.T) {
	dir := t.TempDir()
	base := tarOf("standby.signal", "", "postmaster.pid", "1", "pg_wal/000000020000000000000006", "later",
		"postgresql.conf", " data_directory = '/live'\nwork_mem = 8MB\n", "postgresql.auto.conf", "archive_mode = on")
	result, err := jobOf(t, postgres, base, firstWAL).Restore(t.Context(), dir)
	must(t, err)
	for _, name := range []string{"standby.signal", "postmaster.pid", "pg_wal/000000020000000000000006"} {
		if _, err := os.Lstat(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s is there: %v", name, err)
		}
	}
	if got := read(t, dir, "postgresql.conf"); got != "# data_directory = '/live'\nwork_mem = 8MB\n" {
		t.Errorf("the settings are %q", got)
	}
	if got := read(t, dir, "postgresql.auto.conf"); strings.LastIndex(got, "\narchive_mode = off") < strings.Index(got, "archive_mode = on") {
		t.Errorf("the original's archive stays on:\n%s", got)
	}
	if got := read(t, dir, "pg_wal", firstWAL); len(got) != 1<<20 || read(t, dir, versionName) != "15\n" {
		t.Errorf("the log has %d bytes, or the version is wrong", len(got))
	}
	if info, err := os.Stat(filepath.Join(dir, "base/1/1259")); err != nil || info.Mode()&(fs.ModeSetuid|0o100) != 0 {
		t.Errorf("a file has the base's mode: %v", err)
	}
	if !strings.Contains(result.Command, "pg_ctl") {
		t.Error(result.Command)
	}
}

func TestMisfitsLeaveTheTargetEmpty(t *testing.T) {
	dump := func(position string) []byte {
		return []byte("-- CHANGE REPLICATION SOURCE TO SOURCE_LOG_FILE=" + position + ";\n")
	}
	whole := tarOf()
	for name, job := range map[string]Job{
		"a path above":      jobOf(t, postgres, tarOf("../outside", "x"), firstWAL),
		"an absolute path":  jobOf(t, postgres, tarOf("/outside", "x"), firstWAL),
		"a link":            jobOf(t, postgres, tarOf("pg_tblspc/1", "@.."), firstWAL),
		"another version":   jobOf(t, postgres, tarOf(versionName, "16\n"), firstWAL),
		"another server":    jobOf(t, postgres, tarOf(controlName, "12345678"), firstWAL),
		"no control file":   jobOf(t, postgres, tarOf(controlName, "-"), firstWAL),
		"no label":          jobOf(t, postgres, tarOf(labelName, "-"), firstWAL),
		"a later log":       jobOf(t, postgres, whole, "000000020000000000000006"),
		"another timeline":  jobOf(t, postgres, whole, "000000030000000000000005"),
		"half a base":       jobOf(t, postgres, whole[:1100], firstWAL),
		"no position":       jobOf(t, mysql, []byte("CREATE DATABASE shop;\n"), "b.000001"),
		"a foreign name":    jobOf(t, mysql, dump("'$(x).000001', SOURCE_LOG_POS=4"), "b.000001"),
		"an earlier file":   jobOf(t, mysql, dump("'b.000001', SOURCE_LOG_POS=4"), "b.000002"),
		"behind the second": jobOf(t, mysql, dump("'b.000001', SOURCE_LOG_POS=11"), "b.000001"),
		"behind its file":   jobOf(t, mysql, dump("'b.000001', SOURCE_LOG_POS=11"), "b.000001", "b.000002"),
	} {
		above := t.TempDir()
		dir := filepath.Join(above, "db")
		if _, err := job.Restore(t.Context(), dir); !errors.Is(err, ErrMisfit) {
			t.Errorf("%s: %v", name, err)
		}
		if err := errors.Join(os.Remove(dir), CheckTarget(above)); err != nil {
			t.Errorf("%s: files are left: %v", name, err)
		}
	}
}

func TestDumpGetsOnlyTheFilesFromItsPosition(t *testing.T) {
	dump := "-- CHANGE MASTER TO MASTER_LOG_FILE='b.999999', MASTER_LOG_POS=4;\n" + strings.Repeat("DO 1;\n", dumpHead/3)
	dir := t.TempDir()
	job := jobOf(t, mysql, []byte(dump), "b.999998", "b.999999", "b.1000000")
	result, err := job.Restore(t.Context(), dir)
	must(t, err)
	if !strings.Contains(result.Command, "--start-position=4 log/b.999999 log/b.1000000 ") || read(t, dir, dumpName) != dump {
		t.Errorf("the dump differs, or the command is %s", result.Command)
	}
	if _, err := job.Verify(t.Context()); err != nil {
		t.Error(err)
	}
}

// The base's stream sees the folder as a crash would leave it.
func TestUnfinishedFolderCannotBeUsed(t *testing.T) {
	dir := t.TempDir()
	must(t, os.Mkdir(filepath.Join(dir, lostAndFound), 0o700))
	ctx, interrupt := context.WithCancel(t.Context())
	job := jobOf(t, postgres, tarOf(), firstWAL)
	job.Base.Write = func(_ context.Context, w io.Writer) error {
		_, err := w.Write(tarOf()[:4096]) // all files, but not the end
		if _, absent := os.Stat(filepath.Join(dir, versionName)); err != nil || absent == nil {
			t.Errorf("a server would take the folder: %v", err)
		}
		if _, err := jobOf(t, postgres, tarOf(), firstWAL).Restore(t.Context(), dir); !errors.Is(err, ErrNotEmpty) {
			t.Errorf("a second restore: %v", err)
		}
		interrupt()
		return ctx.Err()
	}
	if _, err := job.Restore(ctx, dir); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 {
		t.Errorf("%v is left: %v", left, err)
	}
}

// Law: a base writes nothing beside the target, and leaves that empty unless it is taken.
func FuzzBase(f *testing.F) {
	f.Add(tarOf(), true)
	f.Add(tarOf("../outside", "x"), true)
	f.Add(tarOf(controlName, "M\x00\x00\x00\x00\x00\x00\x00"+strings.Repeat("\x08\x00\x00\x00", 8)+"\x00\x00\x00\x00\x87\xd6\x32\x41"), true)
	f.Add([]byte("-- CHANGE MASTER TO MASTER_LOG_FILE='b.000001', MASTER_LOG_POS=4;\n"), false)
	f.Fuzz(func(t *testing.T, base []byte, isTar bool) {
		job := jobOf(t, mysql, base, "b.000001")
		if isTar {
			job = jobOf(t, postgres, base, firstWAL)
		}
		above := t.TempDir()
		dir := filepath.Join(above, "db")
		_, refused := job.Restore(t.Context(), dir)
		if beside, err := os.ReadDir(above); err != nil || len(beside) != 1 {
			t.Fatalf("the parent has %v: %v", beside, err)
		}
		if isEmpty := CheckTarget(dir) == nil; isEmpty != (refused != nil) {
			t.Fatalf("empty: %v, after %v", isEmpty, refused)
		}
	})
}
