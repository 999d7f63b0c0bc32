//go:build slow

package scenario

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/testnet"
)

// operate runs a node command that has to succeed.
func (w *World) operate(t *testing.T, name string, args ...string) {
	t.Helper()
	r, err := w.Machine.Run(t.Context(), append(append([]string{"node"}, args...), "--dir", w.Net.NodeDir(name))...)
	wantCode(t, r, err, 0)
}

// walk calls f for every file and folder below dir.
func walk(t *testing.T, dir string, f func(path string, info fs.FileInfo)) {
	t.Helper()
	must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			f(path, info)
		}
		return err
	}))
}

// One of a node's two disks dies. The node goes on with the other, and when the disk is declared
// lost its shards are rebuilt without waiting for an audit or for other members.
func TestLostVolumeIsRebuilt(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	patient := func(_ string, c *nodeconfig.Config) { // a steward looks every 20th of repair_after
		c.RepairAfter, c.RepairTurn = nodeconfig.Duration(100*time.Second), nodeconfig.Duration(time.Hour)
	}
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 4, Capacity: 256 << 20, Node: patient}, Seed: newSeed(t)})
	const name = "node-2"
	second := func() (state string, shards int64) {
		s, err := node.Ask(t.Context(), w.Net.NodeDir(name))
		if err != nil || len(s.Volumes) < 2 {
			return "", 0
		}
		return s.Volumes[1].State, s.Volumes[1].Shards
	}
	disk := filepath.Join(t.TempDir(), "second")
	must(t, os.Mkdir(disk, 0o700))
	w.operate(t, name, "volume", "add", disk, "--size", "1GiB")
	wait(t, "the second disk serves", func() bool { state, _ := second(); return state == "serving" })
	w.complete(t)
	if _, shards := second(); shards == 0 {
		t.Fatal("the larger disk got no shards")
	}
	must(t, os.Rename(disk, disk+".dead"))
	wait(t, "the second disk is paused", func() bool { state, _ := second(); return state == "paused" })
	must(t, w.Tree.Change())
	w.complete(t)
	w.operate(t, name, "volume", "remove", "second", "--lost")
	w.wantWhole(t)
}

// Three of a segment's four shards each have one bad group, so only one is whole where two are
// needed. The good groups are enough for a restore and for repair.
func TestShardsWithOneBadGroup(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 4, Node: soakPace}})
	data := t.TempDir()
	must(t, os.WriteFile(filepath.Join(data, "noise"), noise(2<<20, 3), 0o600))
	r, err := w.Machine.Run(t.Context(), "backup", data)
	wantCode(t, r, err, 0)
	damaged := 0
	for _, name := range []string{"node-1", "node-2", "node-3"} {
		walk(t, filepath.Join(volumeOf(w.Net, name), "shards"), func(path string, info fs.FileInfo) {
			if info.Size() < 1<<20 {
				return
			}
			damaged++
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			must(t, err)
			defer f.Close()
			_, err = f.WriteAt(noise(100, 4), int64(damaged)*200_000)
			must(t, err)
		})
	}
	if damaged != 3 {
		t.Fatalf("%d shards are damaged: %v", damaged, r)
	}
	target := t.TempDir()
	back, err := w.Machine.Run(t.Context(), "restore", r.Snapshot, "--target", target)
	wantCode(t, back, err, 0)
	wantBack(t, data, target)
	must(t, w.AllBytes(t.Context()))
}
