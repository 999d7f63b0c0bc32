//go:build unix

package linkguard

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// tree describes all that is below a folder.
func tree(t *testing.T, top string) string {
	var lines []string
	must(t, fs.WalkDir(os.DirFS(top), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := e.Info()
		if err == nil {
			lines = append(lines, fmt.Sprint(name, info.Mode(), info.Size(), info.ModTime().Equal(longAgo)))
		}
		return err
	}))
	return strings.Join(lines, "\n")
}

var longAgo = time.Unix(1e9, 7)

// changes pairs each function that changes something with the one of package os.
var changes = map[string][2]func(path string) error{
	"Mkdir":     {func(p string) error { return Mkdir(p, 0o750) }, func(p string) error { return os.Mkdir(p, 0o750) }},
	"MkdirAll":  {func(p string) error { return MkdirAll(p, 0o750) }, func(p string) error { return os.MkdirAll(p, 0o750) }},
	"Remove":    {Remove, os.Remove},
	"RemoveAll": {RemoveAll, os.RemoveAll},
	"RenameTo":  {func(p string) error { return Rename("bob/file", p) }, func(p string) error { return os.Rename("bob/file", p) }},
	"RenameDir": {func(p string) error { return Rename("bob", p) }, func(p string) error { return os.Rename("bob", p) }},
	"Rename":    {func(p string) error { return Rename(p, "moved") }, func(p string) error { return os.Rename(p, "moved") }},
	"LinkTo":    {func(p string) error { return Link("bob/file", p) }, func(p string) error { return os.Link("bob/file", p) }},
	"Link":      {func(p string) error { return Link(p, "second") }, func(p string) error { return os.Link(p, "second") }},
	"Symlink":   {func(p string) error { return Symlink("x", p) }, func(p string) error { return os.Symlink("x", p) }},
	"Touch":     {func(p string) error { return Touch(p, longAgo) }, func(p string) error { return os.Chtimes(p, longAgo, longAgo) }},
	"Chmod":     {func(p string) error { return Chmod(p, 0o711) }, func(p string) error { return os.Chmod(p, 0o711) }},
	"WriteFile": {func(p string) error { return WriteFile(p, []byte("n"), 0o640) }, func(p string) error { return os.WriteFile(p, []byte("n"), 0o640) }},
}

// Through a link that may be followed, each function does and says what package os does.
func TestSameAsPackageOS(t *testing.T) {
	needRoot(t)
	for name, pair := range changes {
		for _, path := range []string{"file", "new", "empty", "empty/", "full", "missing/new", "file/new"} {
			var results [2]string
			for i, change := range pair {
				machine(t)
				must(t, errors.Join(os.Mkdir("alice/empty", 0o700), os.MkdirAll("alice/full/a/b", 0o700)))
				plant(t, "alice/own", ".", alice)
				errno, _ := errors.AsType[syscall.Errno](change("alice/own/" + path))
				results[i] = fmt.Sprintln(errno, tree(t, "."))
			}
			if results[0] != results[1] {
				t.Errorf("%s(%s) gives\n%s\nand package os\n%s", name, path, results[0], results[1])
			}
		}
	}
}

func TestNothingChangesBehindARefusedLink(t *testing.T) {
	machine(t)
	plant(t, "alice/system", "../root", alice)
	before := tree(t, ".")
	refused := func(name string, err error) {
		if !errors.Is(err, ErrForeignLink) || !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for name, pair := range changes {
		refused(name, pair[0]("alice/system/file"))
		refused(name, pair[0]("alice/system/new"))
	}
	_, err := CreateTemp("alice/system", "")
	refused("CreateTemp", err)
	_, err = MkdirTemp("alice/system", "")
	refused("MkdirTemp", err)
	_, err = ReadFile("alice/system/file")
	refused("ReadFile", err)
	_, err = EvalSymlinks("alice/system/file")
	refused("EvalSymlinks", err)
	if after := tree(t, "."); after != before {
		t.Errorf("before:\n%s\nafter:\n%s", before, after)
	}
}

func TestTemporaryNames(t *testing.T) {
	machine(t)
	plant(t, "alice/own", ".", alice)
	f, err := CreateTemp("alice/own", "a*b*.tmp")
	must(t, err)
	must(t, f.Close())
	plain, err := EvalSymlinks(f.Name())
	must(t, err)
	dir, err := MkdirTemp("alice/", "d-")
	must(t, err)
	for pattern, path := range map[string]string{`alice/a\*b[0-9]*.tmp`: plain, "alice/d-[0-9]*": dir} {
		if found, err := filepath.Glob(pattern); err != nil || len(found) != 1 || found[0] != path {
			t.Errorf("%s finds %v, want %s: %v", pattern, found, path, err)
		}
	}
}
