package restore

import (
	"context"
	"net/url"
	"path/filepath"
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
)

// File is a path in a snapshot.
type File struct {
	Snapshot *catalog.Snapshot
	Path     string
}

// Files writes single files of several snapshots below a target, each with its whole path. If they are of several hosts,
// each host gets a folder. It returns how many it has written, and tells failed of the others.
func (s Source) Files(ctx context.Context, files []File, target string, failed func(catalog.Snapshot, string, error)) (written int, _ error) {
	var order []*catalog.Snapshot
	paths := map[*catalog.Snapshot][]string{}
	for _, f := range files {
		if paths[f.Snapshot] == nil {
			order = append(order, f.Snapshot)
		}
		paths[f.Snapshot] = append(paths[f.Snapshot], f.Path)
	}
	isMixed := slices.ContainsFunc(order, func(snap *catalog.Snapshot) bool { return snap.Info.Host != order[0].Info.Host })
	for _, snap := range order {
		folder := target
		if isMixed {
			folder = filepath.Join(target, "host-"+url.QueryEscape(snap.Info.Host)) // a device can claim any host
		}
		count, err := s.filesOf(ctx, *snap, paths[snap], folder, failed)
		written += count
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

func (s Source) filesOf(ctx context.Context, snap catalog.Snapshot, paths []string, target string, failed func(catalog.Snapshot, string, error)) (written int, _ error) {
	patterns := make([]string, 0, len(paths))
	for _, path := range paths {
		patterns = append(patterns, snapshot.PatternOf(path))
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
