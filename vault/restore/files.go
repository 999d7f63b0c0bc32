package restore

import (
	"context"
	"net/url"
	"path"
	"path/filepath"
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/snapshot/treepath"
	"holdfast/vault/catalog"
)

// File is a path in a snapshot.
type File struct {
	Snapshot *catalog.Snapshot
	Path     string
}

// place is a snapshot, and the folder into which some of its files go.
type place struct {
	snapshot *catalog.Snapshot
	folder   string
}

// Files writes single files of several snapshots below a target, each with its whole path. It returns how many it has
// written, and tells failed of the others.
func (s Source) Files(ctx context.Context, files []File, target string, failed func(catalog.Snapshot, string, error)) (written int, _ error) {
	var order []place
	paths := map[place][]string{}
	for i, folder := range foldersFor(files) {
		at := place{files[i].Snapshot, filepath.Join(target, folder)}
		if paths[at] == nil {
			order = append(order, at)
		}
		paths[at] = append(paths[at], files[i].Path)
	}
	for _, at := range order {
		count, err := s.filesOf(ctx, *at.snapshot, paths[at], at.folder, failed)
		written += count
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// foldersFor keeps files apart that would collide. If they are of several hosts, each host gets a folder. A file whose
// name is that of another one's folder gets a folder for its snapshot.
func foldersFor(files []File) (folders []string) {
	isFolder := map[string]bool{}
	for _, f := range files {
		for above := range treepath.Upward(path.Dir(f.Path)) {
			isFolder[above] = true
		}
	}
	isMixed := slices.ContainsFunc(files, func(f File) bool { return f.Snapshot.Info.Host != files[0].Snapshot.Info.Host })
	for _, f := range files {
		switch {
		case isFolder[f.Path]:
			folders = append(folders, "snapshot-"+f.Snapshot.ID()[:8])
		case isMixed:
			folders = append(folders, "host-"+url.QueryEscape(f.Snapshot.Info.Host)) // a device can claim any host
		default:
			folders = append(folders, "")
		}
	}
	return folders
}

func (s Source) filesOf(ctx context.Context, snap catalog.Snapshot, paths []string, target string, failed func(catalog.Snapshot, string, error)) (written int, _ error) {
	patterns := make([]string, 0, len(paths))
	for _, one := range paths {
		patterns = append(patterns, snapshot.PatternOf(one))
	}
	include, err := snapshot.NewMatcher(patterns, nil)
	if err != nil {
		return 0, err
	}
	note := func(e snapshot.Event) {
		if e.Action == snapshot.Failed {
			failed(snap, e.Path, e.Err)
		} else if e.Action == snapshot.Done && e.Type != snapshot.Dir {
			written++
		}
	}
	err = New(s, Config{Options: restorer.Options{Target: target, Include: include, Progress: note}}).Single(ctx, snap, "/", false)
	return written, err
}
