package archiver

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/restorer"
	"holdfast/snapshot/snapshottest"
)

// A share that spans several disks repeats inode numbers. Two files with several names each may then
// agree in number, size and mtime.
func TestRepeatedInodeNumber(t *testing.T) {
	src, outside, m := t.TempDir(), t.TempDir(), snapshottest.NewMemStore()
	nodes := map[string]snapshot.Node{}
	for _, name := range []string{"/a", "/b"} {
		snapshottest.PutFile(t, src+name, name)
		must(t, os.Link(src+name, outside+name))
	}
	for nodes["/a"].CTime == nodes["/b"].CTime {
		for _, name := range []string{"/a", "/b"} {
			if nodes[name].Type == "" || name == "/b" {
				failed := os.Chtimes(src+name, time.Time{}, time.Unix(1, 0))
				info, err := os.Stat(src + name)
				must(t, errors.Join(failed, err))
				nodes[name], _, _ = filesys.NewOwners().Meta(name, info)
			}
		}
	}
	key := func(n snapshot.Node) [2]uint64 { return [2]uint64{uint64(n.Link[0]), uint64(n.Link[1])} }
	var run *archiving
	run = newArchiving(m, Options{Excludes: []func(string, *snapshot.Node) bool{func(path string, _ *snapshot.Node) bool {
		if path == src+"/b" {
			run.links.mu.Lock()
			defer run.links.mu.Unlock()
			run.links.files[key(nodes["/b"])] = run.links.files[key(nodes["/a"])]
		}
		return false
	}}})
	ctx, cancel := context.WithCancelCause(t.Context())
	run.cancel = cancel
	root, err := run.paths(ctx, newSources([]string{src}))
	must(t, err)
	target := t.TempDir()
	restore(t, m, root, src, restorer.Options{Target: target})
	snapshottest.WantFile(t, target+"/a", "/a")
	snapshottest.WantFile(t, target+"/b", "/b")
}
