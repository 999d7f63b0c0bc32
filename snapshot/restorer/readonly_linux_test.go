package restorer

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func TestDeleteEmptiesTheUsersClosedFolders(t *testing.T) {
	for _, mode := range []fs.FileMode{0o555, 0o400, 0o300, 0o100, 0} {
		t.Run(mode.String(), func(t *testing.T) {
			home, m := snapshottest.UserFolder(t), snapshottest.NewMemStore()
			target := home + "/target"
			inner := snapshot.Node{Name: []byte("inner"), Type: snapshot.Dir, Mode: int64(mode), Tree: m.PutTree(t, m.PutFile(t, "note", []byte("x")))}
			root := m.PutTree(t, snapshot.Node{Name: []byte("kept"), Type: snapshot.Dir, Mode: int64(mode), Tree: m.PutTree(t, inner)}, m.PutFile(t, "new", []byte("x")))
			for _, name := range []string{
				"extra", "kept/inner/extra", "gone/a/b", "logs/a/b.log", "logs/a/extra", "logs/c/d", "hides/keys/key",
				"disk/holdfast-volume", "disk/tmp/x", "../outside/victim",
			} {
				snapshottest.PutFile(t, filepath.Join(target, name), "x")
			}
			must(t, os.Symlink("../../outside", target+"/gone/link"))
			stay := strings.Fields("../outside kept/inner kept logs/a logs hides/keys hides disk")
			for _, name := range append(strings.Fields("gone/a gone logs/c"), stay...) {
				snapshottest.Chmod(t, filepath.Join(target, name), mode)
			}
			snapshottest.Chmod(t, target, 0o555)

			restore(t, m, root, "", Options{Target: target, Delete: true, Exclude: snapshottest.Matcher(t, "*.log"), Own: []string{target + "/hides/keys"}})
			modes := snapshottest.ModesIn(t, home)
			for _, name := range stay {
				if got := modes[filepath.Join("/target", name)]; got != mode {
					t.Errorf("%s has mode %v", name, got)
				}
			}
			want := strings.Fields(`disk disk/holdfast-volume disk/tmp disk/tmp/x hides hides/keys hides/keys/key
				kept kept/inner kept/inner/note logs logs/a logs/a/b.log new`)
			if got := snapshottest.ListDir(t, target); !slices.Equal(got, want) || modes["/target"] != 0o555 {
				t.Errorf("the target has mode %v and %q", modes["/target"], got)
			}
			snapshottest.WantFile(t, home+"/outside/victim", "x")
		})
	}
}

func TestDeleteLeavesClosedFoldersThatMayHideShards(t *testing.T) {
	target, m := snapshottest.UserFolder(t), snapshottest.NewMemStore()
	digest := strings.Repeat("a", 64)
	shard := filepath.Join(target, "download/shards/aa", digest, "aa", digest+".0")
	snapshottest.PutFile(t, shard, "shard")
	snapshottest.Chmod(t, filepath.Dir(shard), 0)
	r := Restorer{Source: m.Source(), Options: Options{Target: target, Delete: true}}
	if sum, err := r.Restore(t.Context(), m.PutTree(t, m.PutFile(t, "note", nil)), ""); err != nil || sum.Failed != 1 {
		t.Errorf("%+v, %v", sum, err)
	}
	snapshottest.ModesIn(t, target)
	snapshottest.WantFile(t, shard, "shard")
}

func TestEmptyReadOnlyFolderGivesWayToAFile(t *testing.T) {
	target, m := snapshottest.UserFolder(t), snapshottest.NewMemStore()
	must(t, os.Mkdir(target+"/note", 0o500))
	restore(t, m, m.PutTree(t, m.PutFile(t, "note", []byte("x"))), "", Options{Target: target, Delete: true, Overwrite: Always})
	snapshottest.WantFile(t, target+"/note", "x")
}
