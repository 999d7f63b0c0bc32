package snapshot

import (
	"cmp"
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

// ontoFile is Restore for a target that is a file.
func (r *Restorer) ontoFile(ctx context.Context, root seal.ChunkID, subpath string) (Summary, error) {
	n, err := Find(ctx, r.Source, root, subpath)
	if err != nil {
		return Summary{}, fmt.Errorf("restore: %w", err)
	}
	if n.Type == Dir {
		return r.pickedOntoFile(ctx, root, subpath)
	}
	place := r.Options.Target
	if n.Type != Symlink { // a link replaces a link, and not what that leads to
		place, err = filepath.EvalSymlinks(place)
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = &filetarget.Error{Path: r.Options.Target, Why: filetarget.ErrDangling}
	}
	if err != nil {
		return Summary{}, fmt.Errorf("restore: %w", err)
	}
	dir, name := filepath.Split(place) // Dir would resolve a ".." without regard to links
	one := *r
	one.Options.Target, one.Options.as = cmp.Or(dir, "."), name
	return one.intoFolder(ctx, root, subpath)
}

// pickedOntoFile restores the one file that the user has picked in a folder: by Include, or by a whole snapshot that
// has no other source. A folder that happens to hold one file is still a folder.
func (r *Restorer) pickedOntoFile(ctx context.Context, root seal.ChunkID, subpath string) (Summary, error) {
	files, patterns, err := r.firstFiles(ctx, root, subpath)
	if err != nil {
		return Summary{}, err
	}
	include := r.Options.Include
	if len(files) == 0 && len(include.Unmatched()) > 0 {
		return Summary{Patterns: patterns}, nil
	}
	isOne := len(files) == 1
	isSource := isOne && join(subpath) == "" && pathSet(r.Options.Paths)[files[0]]
	isPicked := isSource || !include.Empty()
	if !isOne || !isPicked {
		return Summary{}, fmt.Errorf("restore: %w", &filetarget.Error{Path: r.Options.Target, Why: filetarget.ErrNotOneFile})
	}
	one := *r
	one.Options.Include, one.Options.Exclude = nil, nil // they begin at the folder
	sum, err := one.ontoFile(ctx, root, files[0])
	sum.Patterns = patterns
	return sum, err
}

// firstFiles returns up to two of the paths that a restore selects, without folders and without journals of databases.
func (r *Restorer) firstFiles(ctx context.Context, root seal.ChunkID, subpath string) (files []string, _ Patterns, _ error) {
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
		return files, sum.Patterns, nil
	}
	if err == nil && len(sum.Failures) > 0 { // the folder that cannot be read may hold more
		err = fmt.Errorf("restore %s: %w", sum.Failures[0].Path, sum.Failures[0].Err)
	}
	return files, sum.Patterns, err
}

// nameOf returns the name that a node which is no journal is to have in the target.
func (r *restoring) nameOf(n *Node) string {
	if r.options.as != "" {
		return r.options.as
	}
	return string(n.Name)
}
