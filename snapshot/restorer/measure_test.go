package restorer

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/snapshottest"
)

// What has passed reaches the size of all files, also with holes, several names and files that
// are there already; and the size of a part is what a restore of it passes.
func TestProgressEnds(t *testing.T) {
	dir := t.TempDir()
	write := func(name string, size int64, data string) {
		t.Helper()
		f, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if _, err := f.WriteString(data); err != nil {
			t.Fatal(err)
		}
		if err := f.Truncate(size); err != nil {
			t.Fatal(err)
		}
	}
	write("disk.img", 8<<20, "boot")
	write("empty.img", 4<<20, "")
	write("letter", 6, "Dear A")
	if err := os.Mkdir(filepath.Join(dir, "mail"), 0o700); err != nil {
		t.Fatal(err)
	}
	write("mail/a", 100<<10, string(bytes.Repeat([]byte("mail"), 25<<10)))
	if err := os.Link(filepath.Join(dir, "mail/a"), filepath.Join(dir, "mail/b")); err != nil {
		t.Fatal(err)
	}
	m, count := snapshottest.NewMemStore(), new(snapshot.Counters)
	root, stats := archive(t, m, archiver.Options{Counters: count}, dir)
	if stats.Bytes == 0 || count.Passed() != stats.Bytes {
		t.Errorf("a backup of %d bytes has passed %d", stats.Bytes, count.Passed())
	}
	target := t.TempDir()
	for _, c := range []struct{ path, include, exclude string }{
		{dir, "", "empty.img"}, {dir, "*.img", ""}, {dir, "", ""}, {dir + "/mail/b", "", ""}, {dir + "/mail", "a", ""}, {dir, "nothing", ""},
	} {
		o := Options{Target: target, Counters: new(snapshot.Counters)}
		if c.include != "" {
			o.Include = snapshottest.Matcher(t, c.include)
		}
		if c.exclude != "" {
			o.Exclude = snapshottest.Matcher(t, c.exclude)
		}
		files, size, err := Measure(t.Context(), m.Source(), root, c.path, o)
		if err != nil {
			t.Fatal(err)
		}
		restore(t, m, root, c.path, o)
		if got := o.Counters.Passed(); got != size || (files == 0) != (c.include == "nothing") {
			t.Errorf("%+v: %d files of %d bytes, and %d bytes have passed", c, files, size, got)
		}
	}
}
