package restorer

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// A large file goes on where the last run had to stop, whatever a power failure or anybody has
// made of its part since; its holes stay holes, and no part is left in the end.
func TestRestoreContinuesLargeFile(t *testing.T) {
	effort.Slow(t)
	data := make([]byte, 17<<20)
	for i := range data {
		data[i] = byte(i>>12*31 + i>>20)
	}
	lost := errors.New("out of reach")
	for name, c := range map[string]struct {
		damage func(t *testing.T, part string) error
		most   int // chunks that the second run fetches
	}{
		"as it was":        {func(*testing.T, string) error { return nil }, 8},
		"damaged":          {func(_ *testing.T, part string) error { return writeAt(part, 4<<20+5, "x") }, 13},
		"data in a hole":   {func(_ *testing.T, part string) error { return writeAt(part, 6<<20, "x") }, 17},
		"too long":         {func(_ *testing.T, part string) error { return writeAt(part, 20<<20, "x") }, 17},
		"another user's":   {func(t *testing.T, part string) error { return openToOthers(t, part, 65534, 0o600) }, 17},
		"open to all":      {func(t *testing.T, part string) error { return openToOthers(t, part, -1, 0o644) }, 17},
		"cut":              {func(_ *testing.T, part string) error { return os.Truncate(part, 2<<20) }, 15},
		"a link elsewhere": {func(t *testing.T, part string) error { return replaceByLink(t, part, os.Link) }, 17},
		"a symbolic link":  {func(t *testing.T, part string) error { return replaceByLink(t, part, os.Symlink) }, 17},
	} {
		t.Run(name, func(t *testing.T) {
			m := snapshottest.NewMemStore()
			m.ChunkSize = 1 << 20
			n := m.PutFile(t, "image", data)
			n.Extents, n.Size = []int64{0, 5 << 20, 7 << 20, 12 << 20}, 20<<20
			root := m.PutTree(t, n)
			stop := snapshot.RowAt(n.Content, 9).ID
			m.FailChunk = func(id seal.ChunkID) error {
				if id == stop {
					return lost
				}
				return nil
			}
			o := Options{Target: t.TempDir(), Check: Check}
			r := Restorer{Source: m.Source(), Options: o}
			if sum, err := r.Restore(t.Context(), root, ""); err != nil || sum.Failed != 1 || !errors.Is(sum.Failures[0].Err, lost) {
				t.Fatalf("%+v %v", sum, err)
			}
			names := snapshottest.ListDir(t, o.Target)
			if len(names) != 1 || !strings.HasPrefix(names[0], partPrefix) {
				t.Fatalf("%q", names)
			}
			if err := c.damage(t, filepath.Join(o.Target, names[0])); err != nil {
				t.Fatal(err)
			}
			fetched := 0
			m.FailChunk = func(seal.ChunkID) error { fetched++; return nil }
			restore(t, m, root, "", o)
			if fetched > c.most || fetched < c.most-1 {
				t.Errorf("%d chunks fetched, not %d", fetched, c.most)
			}
			if names = snapshottest.ListDir(t, o.Target); len(names) != 1 || names[0] != "image" {
				t.Errorf("left: %q", names)
			}
			got, err := os.ReadFile(o.Target + "/image")
			want := string(data[:5<<20]) + strings.Repeat("\x00", 2<<20) + string(data[5<<20:]) + strings.Repeat("\x00", 1<<20)
			if err != nil || string(got) != want {
				t.Errorf("other content, %d bytes: %v", len(got), err)
			}
		})
	}
}

func writeAt(path string, off int64, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt([]byte(text), off)
	return errors.Join(err, f.Close())
}

// openToOthers empties a part and keeps it open, as another user could. It must get no data.
func openToOthers(t *testing.T, part string, uid int, mode os.FileMode) error {
	if runtime.GOOS == "windows" || uid >= 0 && os.Geteuid() != 0 {
		t.Skip("cannot give the file to others")
	}
	f, err := os.Create(part)
	must(t, err)
	t.Cleanup(func() {
		defer f.Close()
		if n, _ := f.ReadAt(make([]byte, 1), 0); n > 0 {
			t.Error("the data was written into a file that others can read")
		}
	})
	return errors.Join(f.Chown(uid, -1), f.Chmod(mode))
}

// replaceByLink puts a link to a file outside of the target in the place of a part. It must
// stay as it is.
func replaceByLink(t *testing.T, part string, link func(old, name string) error) error {
	victim := filepath.Join(t.TempDir(), "victim")
	snapshottest.PutFile(t, victim, "victim")
	t.Cleanup(func() { snapshottest.WantFile(t, victim, "victim") })
	return errors.Join(os.Remove(part), link(victim, part))
}

// The part of an older content goes when the file comes up, and what a killed run was writing
// when the next one begins. Files that are only called alike stay.
func TestRestoreRemovesLeftovers(t *testing.T) {
	m := snapshottest.NewMemStore()
	m.ChunkSize = 1 << 20
	n := m.PutFile(t, "image", make([]byte, partSize))
	_, family := partName(&n)
	target := t.TempDir()
	for _, name := range []string{tempPrefix + "01234567-1f", family + "0123456789abcdef", "d/" + tempPrefix + "89abcdef-2", tempPrefix + "notes", partPrefix + "other"} {
		snapshottest.PutFile(t, filepath.Join(target, name), "x")
	}
	d := snapshot.Node{Name: []byte("d"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, m.PutFile(t, "x", []byte("x")))}
	restore(t, m, m.PutTree(t, d, n), "", Options{Target: target, Check: Check})
	if got := strings.Join(snapshottest.ListDir(t, target), " "); got != tempPrefix+"notes "+partPrefix+"other d d/x image" {
		t.Error(got)
	}
}
