//go:build unix

package linkguard

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

const alice, bob = 12345, 12346

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func needRoot(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root makes what belongs to others")
	}
}

func plant(t testing.TB, path, text string, uid int) {
	must(t, os.Symlink(text, path))
	must(t, os.Lchown(path, uid, uid))
}

// machine makes a folder and a file in it for root, alice and bob, and enters the folder above them.
func machine(t *testing.T) {
	needRoot(t)
	t.Chdir(t.TempDir())
	for name, uid := range map[string]int{"root": 0, "alice": alice, "bob": bob} {
		must(t, os.Mkdir(name, 0o755))
		must(t, os.WriteFile(name+"/file", []byte("old"), 0o600))
		must(t, errors.Join(os.Chown(name, uid, uid), os.Chown(name+"/file", uid, uid)))
	}
}

func TestWhatIsFollowed(t *testing.T) {
	machine(t)
	plant(t, "alice/byroot", "../root", 0)
	plant(t, "alice/own", "../root/../alice", alice)
	plant(t, "alice/system", "../root", alice)
	plant(t, "alice/secret", "../root/file", alice)
	plant(t, "alice/chain", "byroot", alice)
	plant(t, "alice/tobob", "../bob/own", alice)
	plant(t, "bob/own", ".", bob)
	plant(t, "root/toalice", "../alice/secret", 0)
	plant(t, "alice/dangling", "../root/new", alice)
	plant(t, "alice/danglingown", "new", alice)
	plant(t, "alice/loop", "loop", alice)
	for path, want := range map[string]error{
		"alice/byroot/made": nil, "alice/own/file": nil, "alice/danglingown": nil, "bob/own/file": nil,
		"alice/system/file": ErrForeignLink, "alice/secret": ErrForeignLink, "alice/chain/file": ErrForeignLink,
		"alice/tobob/file": ErrForeignLink, "root/toalice": ErrForeignLink, "alice/dangling": ErrForeignLink,
		"alice/own/../root/file": ErrForeignLink, "alice/loop": syscall.ELOOP, "alice/file/": syscall.ENOTDIR, "": fs.ErrNotExist,
	} {
		f, err := OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		if !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", path, err, want)
		}
		if err == nil {
			must(t, f.Close())
		}
	}
	for path, want := range map[string]string{"root/file": "old", "alice/file": ""} {
		if got, err := os.ReadFile(path); err != nil || string(got) != want {
			t.Errorf("%s holds %q: %v", path, got, err)
		}
	}
	if _, err := os.Lstat("root/new"); err == nil {
		t.Error("a dangling link made a file in root's folder")
	}
	const want = "the link alice/system belongs to user 12345 and leads to root, which belongs to root"
	if err := MkdirAll("alice/system/a/b", 0o700); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the refusal reads: %v", err)
	}
}

func TestHardLinks(t *testing.T) {
	machine(t)
	must(t, errors.Join(os.Link("root/file", "alice/hard"), os.Link("alice/file", "alice/second")))
	must(t, os.Link("root/file", "root/second"))
	for _, protected := range []bool{false, true} {
		for path, planted := range map[string]bool{"alice/hard": true, "alice/second": false, "root/second": false} {
			w := newWalk()
			w.hardLinksProtected = func() bool { return protected }
			f, err := w.openFile(path, os.O_RDWR, 0)
			if refused := planted && !protected; errors.Is(err, ErrForeignLink) != refused {
				t.Errorf("%s, protected %v: %v", path, protected, err)
			}
			if err == nil {
				must(t, f.Close())
			}
		}
	}
}

func TestOpenDescriptors(t *testing.T) {
	machine(t)
	r, w, err := os.Pipe()
	must(t, err)
	defer r.Close()
	defer w.Close()
	pipe := filepath.Join("/dev/fd", strconv.Itoa(int(w.Fd())))
	f, err := OpenFile(pipe, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	must(t, err)
	must(t, f.Close())
	plant(t, "alice/pipe", pipe, alice)
	if _, err := OpenFile("alice/pipe", os.O_WRONLY, 0); !errors.Is(err, ErrForeignLink) {
		t.Errorf("a link to a pipe of root's: %v", err)
	}
}

// Alice swaps a folder of hers with a link to root's folder, as fast as she can.
func TestSwappedLink(t *testing.T) {
	machine(t)
	must(t, errors.Join(os.Mkdir("alice/real", 0o700), os.Chown("alice/real", alice, alice)))
	plant(t, "alice/link", "../root", alice)
	stop, stopped := make(chan struct{}), make(chan error)
	go func() {
		var err error
		for err == nil {
			select {
			case <-stop:
				stopped <- nil
				return
			default:
				err = errors.Join(os.Rename("alice/real", "alice/x"), os.Rename("alice/x", "alice/real"),
					os.Rename("alice/link", "alice/x"), os.Rename("alice/x", "alice/link"))
			}
		}
		stopped <- err
	}()
	for range 3000 {
		if f, err := OpenFile("alice/x/new", os.O_WRONLY|os.O_CREATE, 0o600); err == nil {
			must(t, f.Close())
		}
		if root, err := OpenRoot("alice/x"); err == nil {
			must(t, errors.Join(root.WriteFile("new", nil, 0o600), root.Close()))
		}
	}
	close(stop)
	must(t, <-stopped)
	if _, err := os.Lstat("root/new"); err == nil {
		t.Error("a file was made in root's folder")
	}
}
