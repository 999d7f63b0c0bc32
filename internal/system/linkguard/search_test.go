//go:build unix

package linkguard

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// A model is a tree of folders, files and links, by their paths without links.
type model map[string]entry

type entry struct {
	kind  fs.FileMode
	owner int
	text  string
}

var errOutside = errors.New("the path leaves the model")

// resolve returns where a path ends, and the owners of the other users' links on its way. With create, the last
// name may be missing.
func (m model) resolve(at, path string, create bool, links *int) (end string, users []int, err error) {
	owned := func(path string, users ...int) bool {
		if _, ok := m[path]; !ok {
			path = filepath.Dir(path)
		}
		return !slices.ContainsFunc(users, func(uid int) bool { return uid != m[path].owner })
	}
	names := strings.Split(path, "/")
	for i, name := range names {
		mayMiss := create && i == len(names)-1
		next := filepath.Join(at, name)
		e, exists := m[next]
		switch {
		case m[at].kind != fs.ModeDir:
			return "", nil, fs.ErrInvalid
		case next == "..":
			return "", nil, errOutside
		case !exists && !mayMiss:
			return "", nil, fs.ErrNotExist
		case name == ".." && !owned(next, users...):
			return "", nil, ErrForeignLink
		case e.kind == fs.ModeSymlink:
			*links++
			if *links > maxLinks {
				return "", nil, fs.ErrInvalid
			}
			var more []int
			next, more, err = m.resolve(at, e.text, mayMiss, links)
			if err != nil {
				return "", nil, err
			}
			if e.owner != 0 && !owned(next, e.owner) {
				return "", nil, ErrForeignLink
			}
			users = slices.DeleteFunc(slices.Concat(users, more, []int{e.owner}), func(uid int) bool { return uid == 0 })
		}
		at = next
	}
	return at, users, nil
}

func drawPath(t *rapid.T, most int) string {
	return strings.Join(rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "c", "a", "b", "..", "."}), 1, most).Draw(t, "path"), "/")
}

// grow fills a folder, in the model and below top.
func (m model) grow(t *rapid.T, top, dir string, depth int) error {
	for _, name := range []string{"a", "b", "c"}[:rapid.IntRange(2, 3).Draw(t, "names")] {
		name = filepath.Join(dir, name)
		path := filepath.Join(top, name)
		e := entry{
			kind:  rapid.SampledFrom([]fs.FileMode{fs.ModeDir, fs.ModeSymlink, fs.ModeDir, fs.ModeSymlink, 0}).Draw(t, "kind"),
			owner: rapid.SampledFrom([]int{alice, 0, bob}).Draw(t, "owner"),
		}
		var err error
		switch e.kind {
		case fs.ModeSymlink:
			e.text = drawPath(t, 2)
			err = os.Symlink(e.text, path)
		case fs.ModeDir:
			err = os.Mkdir(path, 0o755)
			if err == nil && depth > 0 {
				err = m.grow(t, top, name, depth-1)
			}
		default:
			err = os.WriteFile(path, []byte("old"), 0o600)
		}
		m[name] = e
		if err := errors.Join(err, os.Lchown(path, e.owner, e.owner)); err != nil {
			return err
		}
	}
	return nil
}

// The functions reach exactly what the model allows, and a refusal changes nothing.
func TestSearchAgainstModel(t *testing.T) {
	needRoot(t)
	base := t.TempDir()
	rapid.Check(t, func(rt *rapid.T) {
		top, err := os.MkdirTemp(base, "")
		must(t, err)
		m := model{".": {kind: fs.ModeDir}}
		must(t, m.grow(rt, top, ".", 2))
		for range 40 {
			m.try(rt, top, drawPath(rt, 3))
		}
		var found []string
		must(t, fs.WalkDir(os.DirFS(top), ".", func(name string, _ fs.DirEntry, err error) error {
			found = append(found, name)
			return err
		}))
		if want := slices.Sorted(maps.Keys(m)); !slices.Equal(found, want) {
			rt.Fatalf("the tree has %v, want %v", found, want)
		}
	})
}

func (m model) try(t *rapid.T, top, path string) {
	end, _, want := m.resolve(".", path, true, new(int))
	if errors.Is(want, errOutside) {
		return
	}
	whole := top + "/" + path
	isFolder := want == nil && m[end].kind == fs.ModeDir
	root, err := OpenRoot(whole)
	if (err == nil) != isFolder {
		t.Fatalf("OpenRoot(%s): %v, in the model %v", path, err, want)
	}
	if isFolder {
		if err := errors.Join(root.Close(), MkdirAll(whole+"/new", 0o755), os.Remove(filepath.Join(top, end, "new"))); err != nil {
			t.Fatalf("MkdirAll(%s/new): %v", path, err)
		}
		return
	}
	if errors.Is(want, ErrForeignLink) && MkdirAll(whole+"/new", 0o755) == nil {
		t.Fatalf("MkdirAll(%s/new) passed a refused link", path)
	}
	f, err := OpenFile(whole, os.O_WRONLY|os.O_CREATE, 0o600)
	if (err == nil) != (want == nil) {
		t.Fatalf("OpenFile(%s): %v, in the model %v", path, err, want)
	}
	if err != nil {
		return
	}
	opened, err := f.Stat()
	there, missing := os.Lstat(filepath.Join(top, end))
	if err := errors.Join(err, missing, f.Close()); err != nil || !os.SameFile(opened, there) {
		t.Fatalf("OpenFile(%s) did not open %s: %v", path, end, err)
	}
	m[end] = entry{owner: m[end].owner}
}
