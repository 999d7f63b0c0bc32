package putback

import (
	"os"
	"os/exec"
	"path/filepath"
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

// A move to another disk has removed the restored files. Package powercut cannot see syncfs, so this
// test copies the image of a disk, which lacks what was not flushed.
func TestPowerCutKeepsWhatWasPutBack(t *testing.T) {
	if _, err := exec.LookPath("mkfs.ext4"); err != nil {
		t.Skip(err)
	}
	image := filepath.Join(t.TempDir(), "image")
	run(t, "mkfs.ext4", "-q", image, "8M")
	m := newMachine(t, t.TempDir())
	m.root = mount(t, image)
	m.create(m.restored("shop"), "sales")
	if _, err := m.move("shop"); err != nil {
		t.Fatal(err)
	}
	run(t, "cp", image, image+".cut")
	if got, err := os.ReadFile(filepath.Join(mount(t, image+".cut"), "shop", "sales")); string(got) != "sales" {
		t.Errorf("the file has %q: %v", got, err)
	}
}
