//go:build slow

package buckettree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"pgregory.net/rapid"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	_ "holdfast/internal/dev/seeded"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
)

func must(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// filled returns a table whose bucket "shop" has these objects.
func filled(t rapid.TB, objects map[string]string) *tabletest.Memory {
	var items []bucket.Item
	for key, content := range objects {
		items = append(items, bucket.Item{Key: key, Content: []byte(content)})
	}
	m := &tabletest.Memory{}
	must(t, bucket.PutMany(context.Background(), m, "shop", items))
	return m
}

// files returns the content of each file of a tree, by its path.
func files(t rapid.TB, tree *Tree) map[string]string {
	ctx, out := context.Background(), map[string]string{}
	must(t, snapshot.Walk(ctx, tree, tree.Root, "/", func(path string, n *snapshot.Node) error {
		if len(n.Name) > maxName {
			t.Errorf("a name of %d bytes", len(n.Name))
		}
		if n.Type == snapshot.Dir {
			return nil
		}
		out[path[1:]] = ""
		return snapshot.Chunks(ctx, tree, n, func(_ snapshot.Row, plain []byte) error {
			out[path[1:]] += string(plain)
			return nil
		})
	}))
	return out
}

func TestKeysStayInsideTheTarget(t *testing.T) {
	long := strings.Repeat("語", 341)
	names := map[string]string{
		"photos/50% off+more.jpg": "photos/50% off+more.jpg",
		"a":                       "a%file",
		"a.txt":                   "a.txt",
		"a/b":                     "a/b",
		"a/":                      "a/%file",
		"a//b":                    "a/%folder/b",
		"a%file":                  "a%25file%file",
		"../../out":               "..%folder/..%folder/out",
		"..":                      "..%file",
		"/etc/./passwd":           "%folder/etc/.%folder/passwd",
		"nul\x00":                 "nul%00%file",
		long:                      long[:198] + "%~3c33a2671f0bef97f395adc298f8573c%file",
	}
	objects, want := map[string]string{"empty/": ""}, map[string]string{}
	for key, name := range names {
		objects[key], want[filepath.Join("target", name)] = key, key
	}
	tree, err := Build(t.Context(), filled(t, objects), "shop", t.TempDir())
	must(t, err)
	defer tree.Close()
	dir := t.TempDir()
	r := restorer.Restorer{Source: tree, Options: restorer.Options{Target: filepath.Join(dir, "target")}}
	_, err = r.Restore(t.Context(), tree.Root, "/")
	must(t, err)
	got := map[string]string{}
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			var p []byte
			p, err = os.ReadFile(filepath.Join(dir, path))
			got[filepath.FromSlash(path)] = string(p)
		}
		return err
	}))
	if !maps.Equal(got, want) {
		t.Errorf("restored %q\nwant %q", got, want)
	}
	if info, err := os.Stat(filepath.Join(dir, "target", "empty")); err != nil || !info.IsDir() {
		t.Errorf("the folder of an empty object: %v", err)
	}
}

// The spool is so small that folders are merged from several runs.
func TestEveryKeyGetsAFileOfItsOwn(t *testing.T) {
	dir := t.TempDir()
	pieces := []string{"a", "a", "/", "/", ".", "!", "%", "%file", "%folder", "%25", "%~", "\x00", strings.Repeat("é", 127)}
	rapid.Check(t, func(t *rapid.T) {
		objects := map[string]string{}
		for _, parts := range rapid.SliceOfN(rapid.SliceOfN(rapid.SampledFrom(pieces), 1, 4), 1, 30).Draw(t, "keys") {
			if key := strings.Join(parts, ""); bucket.ValidKey(key) {
				objects[key] = key
			}
		}
		tree, err := build(context.Background(), filled(t, objects), "shop", &spool{dir: dir, room: rapid.IntRange(200, 2000).Draw(t, "room")})
		must(t, err)
		defer tree.Close()
		if got, want := slices.Sorted(maps.Values(files(t, tree))), slices.Sorted(maps.Keys(objects)); !slices.Equal(got, want) {
			t.Fatalf("files of %q\nwant %q", got, want)
		}
	})
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("temporary files are left: %v", left)
	}
}

// counted counts the reads of a table.
type counted struct {
	table.Reader
	reads atomic.Int64
}

func (c *counted) Read(ctx context.Context, chunks []table.Chunk, f func(int, []byte) error) error {
	c.reads.Add(1)
	return c.Reader.Read(ctx, chunks, f)
}

func TestLargeFoldersAndFiles(t *testing.T) {
	ctx, objects := t.Context(), map[string]string{}
	for i := range 5000 {
		objects[fmt.Sprint("flat/", i)] = fmt.Sprint(i)
	}
	m := filled(t, objects)
	u := m.NewUpload()
	defer u.Close()
	for i := range 5000 {
		must(t, u.Add(ctx, []byte{byte(i)}))
		objects["long"] += string([]byte{byte(i)})
	}
	must(t, m.Update(ctx, func(tx table.Tx) error {
		e, err := bucket.Edit(tx, "shop")
		must(t, err)
		return e.Put(&bucket.Object{Key: "long", Digest: bucket.Digest{Size: 5000}, Chunks: tx.Chunks(u)}, bucket.Condition{})
	}))
	r := &counted{Reader: m}
	tree, err := build(ctx, r, "shop", &spool{dir: t.TempDir(), room: 50_000})
	must(t, err)
	defer tree.Close()
	if n := r.reads.Load(); n > 0 {
		t.Errorf("the listing made %d reads of content", n)
	}
	must(t, snapshot.Walk(ctx, tree, tree.Root, "flat", func(path string, n *snapshot.Node) error {
		if len(n.Name) == 4 && strings.HasPrefix(path, "/flat/10") {
			n.Expect(tree)
		}
		return nil
	}))
	if got := files(t, tree); !maps.Equal(got, objects) {
		t.Errorf("%d files differ from the %d objects", len(got), len(objects))
	}
	if n := r.reads.Load(); n != 4901 {
		t.Errorf("%d reads; the 100 expected objects should have come with the first", n)
	}
}

func TestTheDeepestKeys(t *testing.T) {
	ordinary, slashes := strings.Repeat("d/", 511)+"ff", strings.Repeat("/", 514)+"f"
	tree, err := Build(t.Context(), filled(t, map[string]string{ordinary: "1", slashes: "2"}), "shop", "")
	must(t, err)
	defer tree.Close()
	if got, want := files(t, tree), (map[string]string{ordinary: "1", strings.Repeat("%folder/", 512) + "%2F%2Ff%file": "2"}); !maps.Equal(got, want) {
		t.Errorf("files %q", got)
	}
}

func TestALostLogCostsOnlyWhatNoOtherHas(t *testing.T) {
	ctx, errLost := t.Context(), errors.New("lost")
	m := filled(t, map[string]string{"a": "same", "b": "same", "c": "only"})
	must(t, m.Update(ctx, func(tx table.Tx) error {
		e, err := bucket.Edit(tx, "shop")
		must(t, err)
		o, err := e.Object("b", "")
		must(t, err)
		o.Chunks = slices.Clone(o.Chunks)
		o.Chunks[0].Log = 7777
		return e.Put(o, bucket.Condition{})
	}))
	m.Fail(tabletest.Faults{Read: func(c table.Chunk) error {
		if c.Log != 7777 {
			return errLost
		}
		return nil
	}})
	tree, err := Build(ctx, m, "shop", "")
	must(t, err)
	defer tree.Close()
	for name, want := range map[string]error{"a": nil, "b": nil, "c": errLost} {
		n, err := snapshot.Find(ctx, tree, tree.Root, name)
		must(t, err)
		var got bytes.Buffer
		err = snapshot.Chunks(ctx, tree, n, func(_ snapshot.Row, plain []byte) error {
			got.Write(plain)
			return nil
		})
		if !errors.Is(err, want) || err == nil && got.String() != "same" {
			t.Errorf("%s: %q, %v; want the error %v", name, &got, err, want)
		}
	}
}
