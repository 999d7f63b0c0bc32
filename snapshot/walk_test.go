package snapshot_test

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func TestWalk(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	for at, want := range map[string]string{
		"":                    "/srv /srv/shop /srv/shop/data.db /srv/shop/link /srv/shop/web /srv/shop/web/index.html /srv/shop/web/style.css",
		"/srv/shop/web":       "/srv/shop/web /srv/shop/web/index.html /srv/shop/web/style.css",
		"srv//shop/./data.db": "/srv/shop/data.db",
	} {
		if got := strings.Join(snapshottest.Paths(t, m, root, at), " "); got != want {
			t.Errorf("%q:\n got %s\nwant %s", at, got, want)
		}
	}
	var got []string
	err := snapshot.Walk(t.Context(), m.Source(), root, "", func(path string, n *snapshot.Node) error {
		got = append(got, filepath.Base(path))
		if n.Type == snapshot.Dir && path == "/srv/shop/web" || n.Type == snapshot.Symlink {
			return snapshot.SkipDir
		}
		return nil
	})
	if err != nil || strings.Join(got, " ") != "srv shop data.db link" {
		t.Errorf("%q %v", got, err)
	}
	stop := errors.New("stop")
	if err := snapshot.Walk(t.Context(), m.Source(), root, "", func(string, *snapshot.Node) error { return stop }); !errors.Is(err, stop) {
		t.Error(err)
	}
	if err := snapshot.Walk(t.Context(), m.Source(), root, "/gone", nil); !errors.Is(err, snapshot.ErrNotFound) {
		t.Error(err)
	}
}

func TestFindInParts(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := m.PutTree(t, snapshottest.Numbered(3000)...)
	for _, name := range []string{"000000", "000383", "001500", "002999"} {
		if n, err := snapshot.Find(t.Context(), m.Source(), root, name); err != nil || string(n.Name) != name {
			t.Errorf("%s: %v %v", name, n, err)
		}
	}
	for _, name := range []string{"0", "001500x", "9"} {
		if _, err := snapshot.Find(t.Context(), m.Source(), root, name); !errors.Is(err, snapshot.ErrNotFound) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDump(t *testing.T) {
	m := snapshottest.NewMemStore()
	sparse := m.PutFile(t, "sparse", bytes.Repeat([]byte("x"), 7000))
	sparse.Size, sparse.Extents = 20000, []int64{100, 4000, 9000, 3000}
	hole := snapshot.Node{Name: []byte("hole"), Type: snapshot.File, Size: 70000}
	root := m.PutTree(t, hole, sparse)
	want := make([]byte, 20000)
	for i := range want {
		if i >= 100 && i < 4100 || i >= 9000 && i < 12000 {
			want[i] = 'x'
		}
	}
	var out bytes.Buffer
	if err := snapshot.Dump(t.Context(), m.Source(), root, "/sparse", &out); err != nil || !bytes.Equal(out.Bytes(), want) {
		t.Errorf("%d bytes, %v", out.Len(), err)
	}
	out.Reset()
	if err := snapshot.Dump(t.Context(), m.Source(), root, "/hole", &out); err != nil || !bytes.Equal(out.Bytes(), make([]byte, 70000)) {
		t.Errorf("%d bytes, %v", out.Len(), err)
	}
	if err := snapshot.Dump(t.Context(), m.Source(), root, "/", &out); !errors.Is(err, snapshot.ErrNotFile) {
		t.Error(err)
	}
	full := errors.New("full")
	if err := snapshot.Dump(t.Context(), m.Source(), root, "/sparse", failingWriter{full}); !errors.Is(err, full) {
		t.Error(err)
	}
	if err := snapshot.Dump(t.Context(), m.Source(), root, "/hole", failingWriter{full}); !errors.Is(err, full) {
		t.Error(err)
	}
}

type failingWriter struct{ err error }

func (f failingWriter) Write([]byte) (int, error) { return 0, f.err }

func TestTar(t *testing.T) {
	m := snapshottest.NewMemStore()
	odd := m.PutFile(t, "odd\xff", []byte("odd"))
	odd.MTime, odd.Link = snapshot.Time{1700000000, 123456789}, [2]int64{1, 2}
	odd.Xattrs = []snapshot.Xattr{{Name: []byte("user.a"), Value: []byte{0, 1, 0xff}}, {Name: []byte("user.b=c"), Value: []byte("no")}}
	twin := odd
	twin.Name = []byte("twin")
	long := m.PutFile(t, strings.Repeat("n", 255), nil)
	root := m.PutTree(t,
		snapshot.Node{Name: []byte("blk"), Type: snapshot.Block, Dev: 8<<32 | 1},
		snapshot.Node{Name: []byte("d"), Type: snapshot.Dir, Mode: 0o1755, UID: 1 << 30, User: "alice", MTime: snapshot.Time{-5, 5}, Tree: m.PutTree(t, long)},
		odd,
		snapshot.Node{Name: []byte("sock"), Type: snapshot.Socket},
		snapshot.Node{Name: []byte("sym"), Type: snapshot.Symlink, Target: []byte("../\xfe")},
		twin)
	var out bytes.Buffer
	if err := snapshot.Tar(t.Context(), m.Source(), root, "/", &out); err != nil {
		t.Fatal(err)
	}
	var names []string
	r := tar.NewReader(&out)
	for {
		h, err := r.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, h.Name)
		switch h.Name {
		case "odd\xff":
			body, _ := io.ReadAll(r)
			if string(body) != "odd" || h.ModTime.Nanosecond() != 123456789 || h.PAXRecords["SCHILY.xattr.user.a"] != "\x00\x01\xff" {
				t.Errorf("%+v %q", h, body)
			}
			if h.PAXRecords["SCHILY.xattr.user.b%3Dc"] != "no" {
				t.Errorf("an attribute with = in its name is missing: %q", h.PAXRecords)
			}
		case "twin":
			if h.Typeflag != tar.TypeLink || h.Linkname != "odd\xff" {
				t.Errorf("%+v", h)
			}
		case "d/":
			if h.Uid != 1<<30 || h.Uname != "alice" || h.Mode != 0o1755 || h.ModTime.Unix() != -5 {
				t.Errorf("%+v", h)
			}
		case "blk":
			if h.Devmajor != 8 || h.Devminor != 1 {
				t.Errorf("%+v", h)
			}
		case "sym":
			if h.Linkname != "../\xfe" {
				t.Errorf("%+v", h)
			}
		}
	}
	want := []string{"blk", "d/", "d/" + strings.Repeat("n", 255), "odd\xff", "sym", "twin"}
	if !slices.Equal(names, want) {
		t.Errorf("%q, want %q", names, want)
	}
	out.Reset()
	if err := snapshot.Tar(t.Context(), m.Source(), root, "/twin", &out); err != nil {
		t.Fatal(err)
	}
	if h, err := tar.NewReader(&out).Next(); err != nil || h.Name != "twin" || h.Typeflag != tar.TypeReg {
		t.Errorf("%+v %v", h, err)
	}
}
