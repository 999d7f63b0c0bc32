package linkguard

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

func TestLinksInASharedFolder(t *testing.T) {
	machine(t)
	for name, owner := range map[string]int{"tmp": 0, "alicetmp": alice} {
		must(t, os.Mkdir(name, 0o777))
		must(t, errors.Join(os.Chmod(name, 0o777|fs.ModeSticky), os.Chown(name, owner, owner)))
		plant(t, name+"/file", "../alice/file", alice)
	}
	plant(t, "tmp/folder", "../alice", alice)
	plant(t, "tmp/byroot", "../alice/file", 0)
	plant(t, "root/chain", "../tmp/file", 0)
	planted := map[string]bool{"tmp/file": true, "root/chain": true, "tmp/folder/file": false, "tmp/byroot": false, "alicetmp/file": false}
	for _, protected := range []bool{false, true} {
		for path, isPlanted := range planted {
			w := newWalk()
			w.symlinksProtected = func() bool { return protected }
			f, err := w.openFile(path, os.O_RDWR, 0)
			if refused := isPlanted && protected; errors.Is(err, ErrForeignLink) != refused {
				t.Errorf("%s, protected %v: %v", path, protected, err)
			}
			if err == nil {
				must(t, f.Close())
			}
			_, byKernel := os.Stat(path)
			if protected == symlinksProtected() && (err == nil) != (byKernel == nil) {
				t.Errorf("%s: %v, but the kernel says %v", path, err, byKernel)
			}
		}
	}
}

// A kernel without openat2 opens the same files, and refuses the others in the same words.
func TestOneCallAgreesWithTheWalk(t *testing.T) {
	machine(t)
	plant(t, "alice/own", ".", alice)
	plant(t, "alice/foreign", "../root", alice)
	plant(t, "alice/last", "../root/file", alice)
	plant(t, "root/trusted", "../alice", 0)
	here, err := os.Getwd()
	must(t, err)
	outcome := func(w *walk, path string) string {
		f, err := w.openFile(path, os.O_RDONLY, 0)
		if err != nil {
			return err.Error()
		}
		defer f.Close()
		st, err := statOf(int(f.Fd()))
		must(t, err)
		return fmt.Sprint("inode ", st.Ino)
	}
	for _, path := range []string{
		"alice/file", "alice//./file", "alice/../root/file", "alice/", "alice/..", "alice/file/below", "missing/file", "alice/last",
		"alice/own/file", "alice/own/../root/file", "alice/foreign/file", "alice/foreign/", "root/trusted/file", "root/trusted/last",
	} {
		for _, path := range []string{path, here + "/" + path} {
			old := newWalk()
			old.openWithoutLinks = func(int, string) (int, error) { return -1, unix.ENOSYS }
			if got, want := outcome(newWalk(), path), outcome(old, path); got != want {
				t.Errorf("%s: %s; the walk gives %s", path, got, want)
			}
		}
	}
}

func TestNoLinkIsFollowedOnAMountThatBarsThem(t *testing.T) {
	needRoot(t)
	dir := t.TempDir()
	runtime.LockOSThread() // the thread ends with the test, and its mounts with it
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		t.Skip("no mount namespace:", err)
	}
	must(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
	must(t, unix.Mount("none", dir, "tmpfs", unix.MS_NOSYMFOLLOW, ""))
	defer func() { must(t, unix.Unmount(dir, 0)) }()
	must(t, os.Mkdir(dir+"/real", 0o700))
	must(t, os.WriteFile(dir+"/real/file", nil, 0o600))
	plant(t, dir+"/file", "real/file", 0)
	plant(t, dir+"/folder", "real", 0)
	for how, err := range map[string]error{
		"a file":             WriteFile(dir+"/file", []byte("new"), 0o600),
		"a file in a folder": WriteFile(dir+"/folder/file", []byte("new"), 0o600),
		"a new folder":       MkdirAll(dir+"/folder/new", 0o700),
		"a removal":          Remove(dir + "/folder/file"),
	} {
		if !errors.Is(err, unix.ELOOP) {
			t.Errorf("%s: %v", how, err)
		}
	}
}
