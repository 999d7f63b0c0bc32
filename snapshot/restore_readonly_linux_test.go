package snapshot

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// userFolder returns an empty folder, and runs the rest of the test as its owner, who is not root.
func userFolder(t *testing.T) string {
	dir := t.TempDir()
	asNobody(t, dir)
	t.Cleanup(func() { modesIn(t, dir) })
	return dir
}

// modesIn returns the permissions of all folders in a tree, and then opens them.
func modesIn(t *testing.T, dir string) map[string]fs.FileMode {
	modes := map[string]fs.FileMode{}
	must(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.IsDir() {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		modes[strings.TrimPrefix(path, dir)] = info.Mode().Perm()
		return os.Chmod(path, 0o700)
	}))
	return modes
}

func TestDeleteEmptiesTheUsersClosedFolders(t *testing.T) {
	for _, mode := range []fs.FileMode{0o555, 0o400, 0o300, 0o100, 0} {
		t.Run(mode.String(), func(t *testing.T) {
			home, m := userFolder(t), newMemStore()
			target := home + "/target"
			inner := Node{Name: []byte("inner"), Type: Dir, Mode: int64(mode), Tree: m.tree(t, m.file(t, "note", []byte("x")))}
			root := m.tree(t, Node{Name: []byte("kept"), Type: Dir, Mode: int64(mode), Tree: m.tree(t, inner)}, m.file(t, "new", []byte("x")))
			for _, name := range []string{
				"extra", "kept/inner/extra", "gone/a/b", "logs/a/b.log", "logs/a/extra", "logs/c/d", "hides/keys/key",
				"disk/holdfast-volume", "disk/tmp/x", "../outside/victim",
			} {
				putFile(t, filepath.Join(target, name), "x")
			}
			must(t, os.Symlink("../../outside", target+"/gone/link"))
			stay := strings.Fields("../outside kept/inner kept logs/a logs hides/keys hides disk")
			for _, name := range append(strings.Fields("gone/a gone logs/c"), stay...) {
				chmod(t, filepath.Join(target, name), mode)
			}
			chmod(t, target, 0o555)

			restore(t, m, root, "", RestoreOptions{Target: target, Delete: true, Exclude: matcher(t, "*.log"), Own: []string{target + "/hides/keys"}})
			modes := modesIn(t, home)
			for _, name := range stay {
				if got := modes[filepath.Join("/target", name)]; got != mode {
					t.Errorf("%s has mode %v", name, got)
				}
			}
			want := strings.Fields(`disk disk/holdfast-volume disk/tmp disk/tmp/x hides hides/keys hides/keys/key
				kept kept/inner kept/inner/note logs logs/a logs/a/b.log new`)
			if got := listDir(t, target); !slices.Equal(got, want) || modes["/target"] != 0o555 {
				t.Errorf("the target has mode %v and %q", modes["/target"], got)
			}
			wantFile(t, home+"/outside/victim", "x")
		})
	}
}

func TestDryRunNamesClosedFoldersAndChangesNoMode(t *testing.T) {
	target, m := userFolder(t), newMemStore()
	putFile(t, target+"/closed/a", "x")
	putFile(t, target+"/read-only/a", "x")
	chmod(t, target+"/closed", 0)
	chmod(t, target+"/read-only", 0o555)
	before, err := os.Stat(target + "/closed")
	must(t, err)
	sum := restore(t, m, m.tree(t, m.file(t, "note", nil)), "", RestoreOptions{Target: target, Delete: true, DryRun: true})
	after, err := os.Stat(target + "/closed")
	if err != nil || touched(before, after) || sum.Deleted != 3 {
		t.Errorf("%d would be deleted, or the folder has changed: %v", sum.Deleted, err)
	}
}

func TestDeleteLeavesClosedFoldersThatMayHideShards(t *testing.T) {
	target, m := userFolder(t), newMemStore()
	digest := strings.Repeat("a", 64)
	shard := filepath.Join(target, "download/shards/aa", digest, "aa", digest+".0")
	putFile(t, shard, "shard")
	chmod(t, filepath.Dir(shard), 0)
	r := Restorer{Source: m.source(), Options: RestoreOptions{Target: target, Delete: true}}
	if sum, err := r.Restore(t.Context(), m.tree(t, m.file(t, "note", nil)), ""); err != nil || sum.Failed != 1 {
		t.Errorf("%+v, %v", sum, err)
	}
	modesIn(t, target)
	wantFile(t, shard, "shard")
}

func TestEmptyReadOnlyFolderGivesWayToAFile(t *testing.T) {
	target, m := userFolder(t), newMemStore()
	must(t, os.Mkdir(target+"/note", 0o500))
	restore(t, m, m.tree(t, m.file(t, "note", []byte("x"))), "", RestoreOptions{Target: target, Delete: true, Overwrite: Always})
	wantFile(t, target+"/note", "x")
}
