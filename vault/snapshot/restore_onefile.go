package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"holdfast/internal/system/filetarget"
	"holdfast/seal"
)

// This file holds the rule for a target that is a file. The restore goes into that file's folder, and the one file that
// was asked for takes the target's name there. So all rules for replacing a file hold.
//
// SPEC: If the target is an existing file, the one file that you name replaces it.

// toFile returns the restore that puts one file in the place of the target, and that file's path in the snapshot. The
// path is empty if Include selects nothing.
func (r *Restorer) toFile(ctx context.Context, root seal.ChunkID, subpath string) (Restorer, string, error) {
	one := *r
	n, err := Find(ctx, r.Source, root, subpath)
	if err == nil && n.Type == Dir {
		if subpath, err = r.onlyFile(ctx, root, subpath); subpath == "" {
			return one, "", err
		}
		one.Options.Include, one.Options.Exclude = nil, nil // they begin at the folder
		n, err = Find(ctx, r.Source, root, subpath)
	}
	if err != nil {
		return one, "", err
	}
	place := r.Options.Target
	if n.Type != Symlink { // a link replaces a link, and not what that leads to
		place, err = filepath.EvalSymlinks(place)
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = &filetarget.Error{Path: r.Options.Target, Why: filetarget.ErrDangling}
	}
	dir, name := filepath.Split(place) // Dir would resolve a ".." without regard to links
	if dir == "" {
		dir = "."
	}
	one.Options.Target, one.Options.as = dir, name
	return one, subpath, err
}

// onlyFile returns the path of the one file that the user has picked in a folder: by Include, or by a whole snapshot
// that has no other source. A folder that happens to hold one file is still a folder.
func (r *Restorer) onlyFile(ctx context.Context, root seal.ChunkID, subpath string) (string, error) {
	files, err := r.firstFiles(ctx, root, subpath)
	if err != nil {
		return "", err
	}
	include := r.Options.Include
	if len(files) == 0 && len(include.Unmatched()) > 0 {
		return "", nil
	}
	if len(files) == 1 {
		isSource := join(subpath) == "" && pathSet(r.Options.Paths)[files[0]]
		if isSource || !include.Empty() {
			return files[0], nil
		}
	}
	return "", &filetarget.Error{Path: r.Options.Target, Why: filetarget.ErrNotOneFile}
}

// firstFiles returns up to two of the paths that a restore selects, without folders and without journals of databases.
func (r *Restorer) firstFiles(ctx context.Context, root seal.ChunkID, subpath string) (files []string, _ error) {
	search, stop := context.WithCancel(ctx)
	defer stop()
	o := &r.Options
	dry := Restorer{Source: r.Source, Options: RestoreOptions{
		Target: filepath.Join(filepath.Dir(o.Target), tempPrefix+"absent"), DryRun: true,
		Include: o.Include, Exclude: o.Exclude, Only: o.Only, Leave: o.Leave, Paths: o.Paths, Omitted: o.Omitted,
	}}
	dry.Options.Progress = func(e Event) {
		if e.Action != Done || e.Type == Dir || len(files) > 1 {
			return
		}
		database, _ := databaseOf(e.Path)
		if len(files) == 0 || database != files[0] {
			files = append(files, e.Path)
		}
		if len(files) > 1 {
			stop()
		}
	}
	sum, err := dry.intoFolder(search, root, subpath)
	if len(files) > 1 {
		return files, nil
	}
	if err == nil && len(sum.Failures) > 0 { // the folder that cannot be read may hold more
		err = fmt.Errorf("%s: %w", sum.Failures[0].Path, sum.Failures[0].Err)
	}
	return files, err
}

// nameOf returns the name that a node which is no journal is to have in the target.
func (r *restoring) nameOf(n *Node) string {
	if r.options.as != "" {
		return r.options.as
	}
	return string(n.Name)
}
