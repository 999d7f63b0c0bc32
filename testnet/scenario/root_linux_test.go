//go:build slow

package scenario

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

// Commands that root types, and a node that root runs, leave every file to the service's user.
func TestRootLeavesFilesToTheService(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const name, service = "node-2", 4710
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 4}, Seed: newSeed(t)})
	breakNode(t, w.Net, testnet.Kill, name)
	folders := []string{w.Net.NodeDir(name), t.TempDir()}
	for _, folder := range folders {
		walk(t, folder, func(path string, _ fs.FileInfo) { must(t, os.Lchown(path, service, service)) })
	}
	w.operate(t, name, "volume", "add", folders[1], "--size", "1GiB")
	w.operate(t, name, "pause", "--until", "1d")
	w.operate(t, name, "resume")
	w.operate(t, name, "request", "--out", filepath.Join(t.TempDir(), "request"))
	heal(t, w.Net, name)
	w.complete(t)
	must(t, w.Close())
	for _, folder := range folders {
		walk(t, folder, func(path string, info fs.FileInfo) {
			if uid := info.Sys().(*syscall.Stat_t).Uid; uid != service {
				t.Errorf("%s belongs to user %d", path, uid)
			}
		})
	}
}
