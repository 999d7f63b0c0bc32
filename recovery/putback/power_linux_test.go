package putback

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

func run(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
}

func mount(t *testing.T, image string) string {
	dir := t.TempDir()
	if out, err := exec.Command("mount", "-o", "loop", image, dir).CombinedOutput(); err != nil {
		t.Skipf("needs root and loop devices: %v: %s", err, out)
	}
	t.Cleanup(func() { run(t, "umount", dir) })
	return dir
}

// newDisk returns the image of an empty disk, and where that is mounted.
func newDisk(t *testing.T) (image, dir string) {
	if _, err := exec.LookPath("mkfs.ext4"); err != nil {
		t.Skip(err)
	}
	image = filepath.Join(t.TempDir(), "image")
	run(t, "mkfs.ext4", "-q", image, "8M")
	return image, mount(t, image)
}

// wantAfterCut looks for the shop's file. Package powercut cannot see syncfs, so this copies the image of a disk, which
// lacks what was not flushed.
func wantAfterCut(t *testing.T, image string) {
	run(t, "cp", image, image+".cut")
	if got, err := os.ReadFile(filepath.Join(mount(t, image+".cut"), "old", "shop", "sales")); string(got) != "sales" {
		t.Errorf("the file has %q: %v", got, err)
	}
}

func TestPowerCutKeepsWhatWasPutBack(t *testing.T) {
	for _, isSameDisk := range []bool{true, false} {
		image, disk := newDisk(t)
		m := newMachine(t, t.TempDir())
		m.root = disk + "/old"
		if isSameDisk {
			m.Target = disk + "/target"
		}
		m.create(m.restored("shop"), "sales")
		if _, err := m.move("shop"); err != nil {
			t.Fatal(err)
		}
		wantAfterCut(t, image)
	}
}

// The target's disk is read-only, so the move ends at the moment when it begins to remove the restored files.
func TestPowerCutKeepsTheCopyOnceItsOriginalGoes(t *testing.T) {
	image, disk := newDisk(t)
	_, target := newDisk(t)
	m := newMachine(t, target)
	m.root = disk + "/old"
	m.create(m.restored("shop"), "sales")
	run(t, "mount", "-o", "remount,ro", target)
	if _, err := m.move("shop"); !errors.Is(err, syscall.EROFS) {
		t.Fatal(err)
	}
	wantAfterCut(t, image)
}
