package restorer

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filetarget"
	"holdfast/snapshot/treepath"
)

// This file holds the rule for a target that is a file's path. The restore goes into that path's folder, and the one file
// that was asked for takes the target's name there. So all rules for replacing a file hold.
//
// SPEC: For a single file, the target can be a file to replace, or a new path with the same name or extension.

// ontoFile is Restore for a target that is a file, or a link in a file's place. It follows no link there.
func (r *Restorer) ontoFile(ctx context.Context, root seal.ChunkID, subpath string) (Summary, error) {
	n, err := snapshot.Find(ctx, r.Source, root, subpath)
	if err != nil {
		return Summary{}, fmt.Errorf("restore: %w", err)
	}
	if n.Type == snapshot.Dir {
		return r.pickedOntoFile(ctx, root, subpath)
	}
	target := r.Options.Target
	replacesLink := n.Type == snapshot.Symlink || r.Options.Overwrite == Always
	if filetarget.IsLink(target) && !replacesLink {
		return Summary{}, fmt.Errorf("restore: %w", &filetarget.Error{Path: target, Why: filetarget.ErrLink})
	}
	return r.toPath(ctx, root, subpath, target)
}

// ontoLinkedFolder is Restore for a target that is a link to a folder. It stands for that folder, unless it has taken
// the place of the very file that is restored.
func (r *Restorer) ontoLinkedFolder(ctx context.Context, root seal.ChunkID, subpath string) (Summary, error) {
	dir, name := filepath.Split(r.Options.Target)
	for _, folder := range pathsInSnapshot(cmp.Or(dir, ".")) {
		if own := folder + "/" + name; r.isOnlyFile(ctx, root, subpath, own) {
			return r.ontoFile(ctx, root, subpath)
		}
	}
	return r.intoFolder(ctx, root, subpath)
}

// isOnlyFile reports whether the restore is of one file, which has a certain path in the snapshot.
func (r *Restorer) isOnlyFile(ctx context.Context, root seal.ChunkID, subpath, file string) bool {
	if n, err := snapshot.Find(ctx, r.Source, root, file); err != nil || n.Type == snapshot.Dir {
		return false
	}
	if treepath.Join(subpath) == file {
		return true
	}
	files, _, err := r.firstFiles(ctx, root, subpath)
	return err == nil && r.isPicked(files, subpath) && files[0] == file
}

// toPath restores one file, and gives it the path place.
func (r *Restorer) toPath(ctx context.Context, root seal.ChunkID, file, place string) (Summary, error) {
	dir, name := filepath.Split(place) // Dir would resolve a ".." without regard to links
	one := *r
	one.Options.Target, one.Options.as = cmp.Or(dir, "."), name
	return one.intoFolder(ctx, root, file)
}

// toNewPath is Restore for a target that does not exist. It becomes a folder unless it is the path of a single file.
func (r *Restorer) toNewPath(ctx context.Context, root seal.ChunkID, subpath string) (Summary, error) {
	n, err := snapshot.Find(ctx, r.Source, root, subpath)
	if err != nil {
		return Summary{}, fmt.Errorf("restore: %w", err)
	}
	target := r.Options.Target
	if n.Type != snapshot.Dir && filetarget.IsPathOf(target, string(n.Name)) {
		return r.toPath(ctx, root, subpath, target)
	}
	if n.Type != snapshot.Dir || !r.mayPickFor(target, subpath) {
		return r.intoFolder(ctx, root, subpath)
	}
	files, patterns, err := r.firstFiles(ctx, root, subpath)
	isOne := err == nil && r.isPicked(files, subpath) // a restore into a folder lists what cannot be read
	if !isOne || !filetarget.IsPathOf(target, files[0]) {
		return r.intoFolder(ctx, root, subpath)
	}
	sum, err := r.withoutPatterns().toPath(ctx, root, files[0], target)
	sum.Patterns = patterns
	return sum, err
}

// mayPickFor reports whether the options may pick a file that fits a new target. It saves most restores a second walk.
func (r *Restorer) mayPickFor(target, subpath string) bool {
	o, name := &r.Options, filetarget.NewName(target)
	if o.Include.Empty() {
		fits := func(source string) bool { return filetarget.IsPathOf(target, source) }
		return treepath.Join(subpath) == "" && slices.ContainsFunc(o.Paths, fits)
	}
	return filetarget.HasExtension(name) || o.Include.EndsIn(name)
}

// isPicked reports whether the user has picked one file in a folder: by Include, or by a whole snapshot that has no
// other source. A folder that happens to hold one file is still a folder.
func (r *Restorer) isPicked(files []string, subpath string) bool {
	if len(files) != 1 {
		return false
	}
	isSource := treepath.Join(subpath) == "" && snapshot.PathSet(r.Options.Paths)[files[0]]
	return isSource || !r.Options.Include.Empty()
}

// withoutPatterns returns a Restorer for the file that was picked. The patterns begin at its folder, and would miss it.
func (r *Restorer) withoutPatterns() *Restorer {
	one := *r
	one.Options.Include, one.Options.Exclude = nil, nil
	return &one
}

// pickedOntoFile is ontoFile for a subpath that is a folder.
func (r *Restorer) pickedOntoFile(ctx context.Context, root seal.ChunkID, subpath string) (Summary, error) {
	files, patterns, err := r.firstFiles(ctx, root, subpath)
	if err != nil {
		return Summary{}, err
	}
	if len(files) == 0 && len(r.Options.Include.Unmatched()) > 0 {
		return Summary{Patterns: patterns}, nil
	}
	if !r.isPicked(files, subpath) {
		return Summary{}, fmt.Errorf("restore: %w", &filetarget.Error{Path: r.Options.Target, Why: filetarget.ErrNotOneFile})
	}
	if !r.pickReplaces(files[0]) {
		return Summary{}, fmt.Errorf("restore: %w", &filetarget.Error{Path: r.Options.Target, Why: filetarget.ErrOtherName})
	}
	sum, err := r.withoutPatterns().ontoFile(ctx, root, files[0])
	sum.Patterns = patterns
	return sum, err
}

// pickReplaces reports whether a file that was picked may replace the target. The user has not named that file, and
// may take the target for a folder.
//
// SPEC: A file that `--include` picks replaces only one of its own name.
func (r *Restorer) pickReplaces(file string) bool {
	o, name := &r.Options, filepath.Base(r.Options.Target)
	if name == path.Base(file) {
		return true
	}
	if !filetarget.Fits(name, file) {
		return false
	}
	return o.Include.Empty() || r.hasBegun(name)
}

// hasBegun reports whether the target is what an early pass or an unfinished restore has written.
func (r *Restorer) hasBegun(name string) bool {
	if early := r.Options.Early; early != nil {
		if _, came := early.find("/"+name, r.Options.Turn); came {
			return true
		}
	}
	info, err := os.Lstat(r.Options.Target)
	return err == nil && isIncomplete(info)
}

// firstFiles returns up to two of the paths that a restore selects, without folders and without journals of databases.
func (r *Restorer) firstFiles(ctx context.Context, root seal.ChunkID, subpath string) (files []string, _ Patterns, _ error) {
	search, stop := context.WithCancel(ctx)
	defer stop()
	o := &r.Options
	dry := Restorer{Source: r.Source, Options: Options{
		Target: filepath.Join(filepath.Dir(o.Target), tempPrefix+"absent"), DryRun: true,
		Include: o.Include, Exclude: o.Exclude, Only: o.Only, Leave: o.Leave, Paths: o.Paths, Omitted: o.Omitted,
	}}
	dry.Options.Progress = func(e snapshot.Event) {
		if e.Action != snapshot.Done || e.Type == snapshot.Dir || len(files) > 1 {
			return
		}
		database, _ := snapshot.DatabaseOf(e.Path)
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
func (r *restoring) nameOf(n *snapshot.Node) string {
	if r.options.as != "" {
		return r.options.as
	}
	return string(n.Name)
}
