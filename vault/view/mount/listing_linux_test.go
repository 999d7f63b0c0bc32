//go:build slow

package mount

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/vault/view/treetest"
)

// Programs go on after EINTR, and the library treats all errors alike. The first part has
// every length at which the failure can fall within an answer to the kernel.
func TestListingGoesOnAfterAnError(t *testing.T) {
	const lengths = 30
	var v treetest.Vault
	var nodes, dirs []snapshot.Node
	var names []string
	for i := range 100 {
		names = append(names, fmt.Sprintf("%03d", i))
		nodes = append(nodes, v.File(names[i]))
	}
	for i := 1; i <= lengths; i++ {
		late := v.Dir("", nodes[i:]...)
		dirs = append(dirs, v.Parted(names[i], v.Dir("", nodes[:i]...), late))
		v.Lose(late.Tree)
	}
	v.Add(dirs...)
	mounted(t, v.Serve(t), Options{})
	for i := 1; i <= lengths; i++ {
		failures := 0
		got := listAnyway(t, "mnt/latest/"+names[i], func() { failures++; v.Dir("", nodes[i:]...) })
		if failures != 1 || !slices.Equal(got, names) {
			t.Errorf("failure after %d names: %d errors, %d of %d names", i, failures, len(got), len(names))
		}
	}
}

// listAnyway reads a folder to its end, and calls failed for each EIO.
func listAnyway(t *testing.T, dir string, failed func()) (names []string) {
	fd, err := unix.Open(dir, unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	p := make([]byte, 4096)
	for range 1000 {
		switch n, err := unix.Getdents(fd, p); {
		case errors.Is(err, unix.EIO):
			failed()
		case err != nil:
			t.Fatal(err)
		case n == 0:
			return names
		default:
			_, _, names = unix.ParseDirent(p[:n], -1, names)
		}
	}
	t.Fatal("the listing has no end")
	return nil
}
