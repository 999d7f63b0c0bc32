package putback

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// withoutRoot runs the rest of a test as a user whom modes keep out.
func withoutRoot(t *testing.T) {
	if os.Geteuid() != 0 {
		return
	}
	const nobody = 65534
	if err := errors.Join(syscall.Setresgid(nobody, nobody, 0), syscall.Setresuid(nobody, nobody, 0)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(syscall.Setresuid(0, 0, 0), syscall.Setresgid(0, 0, 0)); err != nil {
			t.Fatal(err)
		}
	})
}

func onOtherDisk(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "target")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = removeTree(dir) })
	return dir
}

func TestReadOnlyFoldersComeBackWithTheirModes(t *testing.T) {
	withoutRoot(t)
	modes := []folderMode{{"srv/shop/closed", 0}, {"srv/shop/modules/one", 0o555}, {"srv/shop/modules", 0o555}, {"srv/shop", 0o500}, {"srv", 0o550}}
	for _, target := range []string{t.TempDir(), onOtherDisk(t)} {
		for _, stay := range [][]string{nil, {"srv/shop/modules/holdfast.toml"}} {
			m := newMachine(t, target)
			m.create(m.restored(""), append(stay, "srv/shop/closed/a", "srv/shop/modules/one/b")...)
			for _, f := range modes {
				if err := os.Chmod(m.restored(f.path), f.mode); err != nil {
					t.Fatal(err)
				}
			}
			if left, err := m.move("srv/shop"); err != nil || len(left) != len(stay) {
				t.Errorf("%v, %v", left, err)
			}
			for _, f := range modes {
				m.wantMode(filepath.Join(m.root, f.path), f.mode)
			}
			m.wantMode(m.restored("srv"), 0o550)
			if stay != nil {
				m.wantMode(m.restored("srv/shop/modules"), 0o555)
			}
			new(widened).widenTree(m.root)
			new(widened).widenTree(target)
			m.wantFiles(m.root, "srv/shop/closed/a", "srv/shop/modules/one/b")
			m.wantFiles(m.restored(""), stay...)
		}
	}
}

func (m machine) wantMode(path string, want fs.FileMode) {
	m.Helper()
	if info, err := os.Lstat(path); err != nil || info.Mode().Perm() != want {
		m.Errorf("%s does not have mode %v: %v", path, want, err)
	}
}

func TestFailedCopyCountsOnlyIfItHasAllData(t *testing.T) {
	cp, err := exec.LookPath("cp")
	if err != nil {
		t.Fatal(err)
	}
	for damage, isWhole := range map[string]bool{"": true, `echo >"$4/a"`: false} {
		m, programs := newMachine(t, onOtherDisk(t)), t.TempDir()
		if err := os.WriteFile(programs+"/cp", []byte("#!/bin/sh\n"+cp+" \"$@\"\n"+damage+"\nexit 1\n"), 0o700); err != nil {
			t.Fatal(err)
		}
		t.Setenv("PATH", programs)
		m.create(m.restored("shop"), "a", "link>a")
		if _, err := m.move("shop"); (err == nil) != isWhole {
			t.Errorf("%q: %v", damage, err)
		}
		full, empty := m.root, m.restored("")
		if !isWhole {
			full, empty = empty, full
		}
		m.wantFiles(full, "shop/a", "shop/link")
		m.wantFiles(empty)
	}
}
