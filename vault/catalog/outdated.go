package catalog

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
)

// Data is one snapshot, opened for reading.
type Data interface {
	snapshot.Source
	Close()
}

// maxAlike bounds the newer sources of one scope that a snapshot is compared with. A job with a dated path
// makes a source every night: the newest that had its disks stands for all.
const maxAlike = 30

// Outdated returns what one of Snapshots has, and newer ones in its folder show as deleted. It must
// not be restored: an old journal beside a newer database would roll that back. With an error there
// may be more. Nothing is read unless sources overlap.
func (h AllHosts) Outdated(ctx context.Context, snap Snapshot, read func(Snapshot) (Data, error)) (out restorer.Outdated, first error) {
	i := h.index(snap)
	out = restorer.Outdated{}
	var doubt error
	compared := map[string]int{} // by scope
	for k := len(h.newest) - 1; k > i; k-- {
		if h.folders[k] != h.folders[i] {
			continue
		}
		newer := h.newest[k]
		paths := newer.Info.Relisted(snap.Info)
		missing, more := newer.Info.Missing()
		if more && len(snap.Info.Scope().Common(newer.Info.Scope())) > 0 {
			doubt = fmt.Errorf("the backup of snapshot %.8s could not read more items than it names", newer.ID())
		}
		if len(paths) == 0 {
			continue
		}
		if scope := fmt.Sprint(paths, *newer.Info.Omitted, missing); compared[scope] < maxAlike {
			away := false
			first = cmp.Or(first, withData(snap, read, func(then restorer.Opened) error {
				return withData(newer, read, func(now restorer.Opened) (err error) {
					away, err = out.Add(ctx, then, now, paths)
					return err
				})
			}))
			if compared[scope]++; !away || first != nil {
				compared[scope] = maxAlike
			}
		}
	}
	return out, cmp.Or(first, doubt)
}

// Leftovers returns, sorted, those of a snapshot's outdated paths that are in the target all the same.
// What a newer snapshot has too is judged with that one: a deleted file may have been put back.
func (h AllHosts) Leftovers(ctx context.Context, snap Snapshot, gone restorer.Outdated, target string, read func(Snapshot) (Data, error)) []string {
	i := h.index(snap)
	found := map[string]onDisk{} // by outdated path: what shows that it is the snapshot's
	for path, item := range gone {
		names := func(s snapshot.Scope) bool { return s.Names(path) } // then that source fills the folder
		switch info, err := os.Lstat(filepath.Join(target, path)); {
		case err != nil:
		case item.Is(info):
			found[path] = onDisk{path, info}
		case item.Type == snapshot.Dir && info.IsDir() && !slices.ContainsFunc(h.beside(i), names):
			_ = withData(snap, read, func(then restorer.Opened) error { // its own restore reports an error
				if f, ok := fileFrom(ctx, then, target, path); ok {
					found[path] = f
				}
				return nil
			})
		}
	}
	for k := i + 1; k < len(h.newest) && len(found) > 0; k++ {
		if h.folders[k] != h.folders[i] {
			continue
		}
		_ = withData(h.newest[k], read, func(now restorer.Opened) error { // its own restore reports an error
			maps.DeleteFunc(found, func(_ string, f onDisk) bool { return now.Has(ctx, f.path, f.info) })
			return nil
		})
	}
	return slices.Sorted(maps.Keys(found))
}

// onDisk is something in a target, by its path in a snapshot.
type onDisk struct {
	path string
	info fs.FileInfo
}

// fileFrom finds one of a snapshot's files below a folder of the target. The folder's own time says
// nothing after an interrupted restore.
func fileFrom(ctx context.Context, snap restorer.Opened, target, dir string) (onDisk, bool) {
	entries, _ := os.ReadDir(filepath.Join(target, dir)) // a restore can read the folders that it has not finished
	for _, e := range entries {
		path := dir + "/" + e.Name()
		if e.IsDir() {
			if f, ok := fileFrom(ctx, snap, target, path); ok {
				return f, true
			}
		} else if info, err := e.Info(); err == nil && snap.Has(ctx, path, info) {
			return onDisk{path, info}, true
		}
	}
	return onDisk{}, false
}

func (h AllHosts) index(snap Snapshot) int {
	return slices.IndexFunc(h.newest, func(s Snapshot) bool { return s.Link.CID == snap.Link.CID })
}

func withData(snap Snapshot, read func(Snapshot) (Data, error), do func(restorer.Opened) error) error {
	data, err := read(snap)
	if err != nil {
		return err
	}
	defer data.Close()
	return do(restorer.Opened{Snapshot: snap.Info, Source: data})
}
