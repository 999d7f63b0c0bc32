package restorer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/snapshottest"
)

// folderOfBackups has some of holdfast's own files. The first one lies in a folder.
type folderOfBackups struct {
	name string
	own  []string
}

func foldersOfBackups() []folderOfBackups {
	digest := strings.Repeat("a", 64)
	return []folderOfBackups{
		{"holdfast-store", []string{"seat-1/node.toml", "seat-1/volume/holdfast-volume", "seat-1/volume/shards/1", "keys/1", "layout.json"}},
		{"volume", []string{"shards/1", "ledger/1", "logs/1", "book.db", "index.db", "holdfast-volume"}},
		{"usb", []string{"shards/1", "ledger/1", "spare/parity/1", "holdfast-offsite"}},
		{"holdfast-kept-anna", []string{"shards/1", "versions/2/1", "holdfast-kept.db", "holdfast-kept"}},
		{"unmarked", []string{"ledger/1", "shards/aa/" + digest + "/aa/" + digest + ".0"}},
	}
}

func (f folderOfBackups) fill(t *testing.T, top string) {
	for _, name := range f.own {
		snapshottest.PutFile(t, filepath.Join(top, f.name, name), name)
	}
}

// stampsBelow describes all files but photos so that any change shows, also a replacement by the same content.
func stampsBelow(t *testing.T, dir string) map[string]string {
	all := map[string]string{}
	must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() && filepath.Ext(path) != ".jpg" {
			stat := info.Sys().(*syscall.Stat_t)
			all[path] = fmt.Sprint(stat.Ino, stat.Ctim, info.Size())
		}
		return err
	}))
	return all
}

// Whatever the options and the target, holdfast's entries stay as they are, and a withheld file is a failure.
func TestNoRestoreChangesBackups(t *testing.T) {
	for seed := range uint64(200) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { restoreOverBackups(t, rand.New(rand.NewPCG(seed, 0))) })
	}
}

func restoreOverBackups(t *testing.T, random *rand.Rand) {
	coin := func() bool { return random.IntN(2) == 0 }
	m, top, f := snapshottest.NewMemStore(), t.TempDir(), foldersOfBackups()[random.IntN(len(foldersOfBackups()))]
	dir := filepath.Join(top, f.name)
	first := filepath.Join(dir, f.own[0])
	snapshottest.PutFile(t, top+"/other.jpg", "photo")
	targets, isStored := []string{top}, coin()
	hasPhoto := isStored || coin()
	if hasPhoto {
		snapshottest.PutFile(t, dir+"/old.jpg", "photo")
		targets = append(targets, dir)
	}
	if isStored {
		f.fill(t, top)
		targets = append(targets, filepath.Dir(first))
	}
	root, _ := archive(t, m, archiver.Options{}, top, targets[min(1, len(targets)-1)])
	if !isStored {
		f.fill(t, top)
	}
	must(t, os.RemoveAll(dir+"/old.jpg"))
	snapshottest.PutFile(t, dir+"/new.jpg", "junk")
	change := random.IntN(4) // 0 is none
	switch change {
	case 1:
		snapshottest.PutFile(t, first+"-new", "added")
	case 2:
		snapshottest.PutFile(t, first, "has another length than before")
	case 3:
		must(t, os.Rename(first, first+"-moved"))
	}
	before := stampsBelow(t, dir)
	o := Options{Target: targets[random.IntN(len(targets))], Delete: coin(), Overwrite: Overwrite(random.IntN(4)), Verify: coin(), Check: Check}
	sum, err := (&Restorer{Source: m.Source(), Options: o}).Restore(t.Context(), root, o.Target)
	must(t, err)
	if after := stampsBelow(t, dir); !maps.Equal(before, after) {
		t.Errorf("before: %v\nafter: %v", before, after)
	}
	isWithheld := isStored && change >= 2
	if (sum.Failed > 0) != isWithheld || slices.ContainsFunc(sum.Failures, func(f snapshot.Failure) bool { return !errors.Is(f.Err, ErrHoldsBackups) }) {
		t.Errorf("withheld: %v; failures: %v", isWithheld, sum.Failures)
	}
	if o.Delete && !isStored && !slices.Equal(sum.Backups, []string{dir}) {
		t.Errorf("named as spared: %q", sum.Backups)
	}
	if o.Target == filepath.Dir(first) {
		return
	}
	_, noPhoto := os.Stat(dir + "/old.jpg")
	_, noJunk := os.Stat(dir + "/new.jpg")
	if (noPhoto == nil) != hasPhoto || (noJunk != nil) != o.Delete {
		t.Errorf("ordinary files: %v, %v", noPhoto, noJunk)
	}
}

func TestRotInSparedBackupsIsAFailure(t *testing.T) {
	for _, hasGrown := range []bool{false, true} {
		m, top, f := snapshottest.NewMemStore(), t.TempDir(), foldersOfBackups()[2]
		f.fill(t, top)
		dir := filepath.Join(top, f.name)
		root, _ := archive(t, m, archiver.Options{}, dir)
		if hasGrown {
			snapshottest.PutFile(t, dir+"/ledger/2", "added")
		}
		shard, err := os.Stat(dir + "/shards/1")
		must(t, err)
		must(t, os.WriteFile(dir+"/shards/1", make([]byte, shard.Size()), 0o600))
		must(t, os.Chtimes(dir+"/shards/1", shard.ModTime(), shard.ModTime()))
		for _, o := range []Options{{Target: dir, Verify: true}, {Target: dir, Overwrite: Always}} {
			o.Check = Check
			sum, err := (&Restorer{Source: m.Source(), Options: o}).Restore(t.Context(), root, dir)
			if err != nil || sum.Failed != 1 || !errors.Is(sum.Failures[0].Err, ErrHoldsBackups) {
				t.Errorf("grown: %t, verified: %t: %v, %v", hasGrown, o.Verify, sum.Failures, err)
			}
		}
	}
}

func TestAnInterruptedRestoreOfBackupsIsFinished(t *testing.T) {
	for _, f := range foldersOfBackups() {
		m, top := snapshottest.NewMemStore(), t.TempDir()
		f.fill(t, top)
		root, _ := archive(t, m, archiver.Options{}, filepath.Join(top, f.name))
		for items := range 2 * len(f.own) {
			target := t.TempDir()
			ctx, interrupt := context.WithCancel(t.Context())
			first := Options{Target: target, Workers: 1, Progress: func(snapshot.Event) {
				if items--; items < 0 {
					interrupt()
				}
			}}
			_, _ = (&Restorer{Source: m.Source(), Options: first}).Restore(ctx, root, top) // it may or may not get to its end
			interrupt()
			restore(t, m, root, top, Options{Target: target})
			for _, name := range f.own {
				if got, err := os.ReadFile(filepath.Join(target, f.name, name)); string(got) != name {
					t.Errorf("%s in %s: %q, %v", name, f.name, got, err)
				}
			}
		}
	}
}

func TestFoldersThatOnlyLookLikeBackupsAreOrdinary(t *testing.T) {
	m, top := snapshottest.NewMemStore(), t.TempDir()
	snapshottest.PutFile(t, top+"/page", "page")
	root, _ := archive(t, m, archiver.Options{}, top)
	for _, name := range []string{"app/layout.json", "app/keys/1", "app/shards/00/1", "app/index.db", "app/book.db", "disk/logs/1", "disk/holdfast-volume"} {
		snapshottest.PutFile(t, filepath.Join(top, name), "{}")
	}
	restore(t, m, root, top, Options{Target: top, Delete: true})
	if left := slices.Sorted(maps.Keys(stampsBelow(t, top))); !slices.Equal(left, []string{top + "/disk/holdfast-volume", top + "/page"}) {
		t.Errorf("left: %q", left)
	}
}

func TestDeleteSparesWhatANodeNeedsForItsBackups(t *testing.T) {
	m, top := snapshottest.NewMemStore(), t.TempDir()
	snapshottest.PutFile(t, top+"/page", "page")
	root, _ := archive(t, m, archiver.Options{}, top)
	folderOfBackups{"node", []string{"keys/node.key", "certificate", "node.toml", "volume/holdfast-volume"}}.fill(t, top)
	if sum := restore(t, m, root, top, Options{Target: top, Delete: true}); sum.Deleted > 0 {
		t.Errorf("%d were deleted", sum.Deleted)
	}
}
