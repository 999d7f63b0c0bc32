package backuprun

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/system/mounts"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/loss"
	"holdfast/vault/catalog"
)

// This file holds the rule for a disk whose mount point is not empty, and for the return of an emptied path.
//
// SPEC: A disk is missing if it is no longer mounted there and most of its files are gone, whatever lies in the mount point.

// watchGiven begins the samples of the given paths.
func (c *pathNotes) watchGiven() {
	for _, path := range c.sampledPaths() {
		c.sampler.watch(snapshot.SourcePath(path))
	}
}

// sampledPaths leaves room for disks beside a long list.
func (c *pathNotes) sampledPaths() []string {
	return catalog.Texts(c.common.Paths[:min(len(c.common.Paths), sampledFolders/2)])
}

// unmountedDisks returns the paths that have lost their disk since the last backup. The files of a retired one were
// moved into its folder. Neither list has a path of known.
func (c *pathNotes) unmountedDisks(ctx context.Context, last *lastHeld, known map[string]bool) (missing, retired []string) {
	scope := snapshot.Snapshot{Paths: c.common.Paths, Omitted: c.archiver.Omitted()}.Scope()
	wasMounted, view := c.wasMounted(), mounts.OwnView()
	for _, path := range c.sampledPaths() {
		if !known[path] && c.hasLostMount(path, view) && c.answers(path) && c.areMostGone(path, c.folderNote(path).Files) {
			missing = append(missing, path)
		}
	}
	for _, path := range c.mountPoints() {
		isBelow := scope.Covers(path) && !scope.Given()[path]
		if !isBelow || archiver.IsTransientMount(path) || known[path] || c.sampler.isMounted(path) || !wasMounted(path) || !c.isFolder(path) {
			continue
		}
		files := c.folderNote(path).Files
		if len(files) == 0 {
			files = last.sampleOfDisk(ctx, path)
		}
		switch {
		case len(files) == 0 && !slices.Contains(c.wasEmptied, path): // nothing is known against it
		case len(files) == 0, c.areMostGone(path, files):
			missing = append(missing, path)
		default:
			retired = append(retired, path)
		}
	}
	return missing, retired
}

// hasLostMount reports whether nothing is mounted any more where the disk of a given path was.
func (c *pathNotes) hasLostMount(path string, view mounts.View) bool {
	point := string(c.folderNote(path).Mount)
	return point != "" && view.PointOf(point) != point
}

// wasDisk tells an emptied path that was a disk from an ordinary folder. Below the given paths, only disks count as emptied.
func (c *pathNotes) wasDisk(path string) bool {
	return !slices.Contains(catalog.Texts(c.common.Paths), path) || c.hasLostMount(path, mounts.OwnView())
}

// areMostGone looks for the files of a sample. One that is cut counts as gone, since a service may have created it again.
func (c *pathNotes) areMostGone(folder string, files []sampledFile) bool {
	var gone, all loss.Tally
	for _, f := range files {
		all.Items++
		all.Bytes += f.Size
		info, err := os.Stat(filepath.Join(c.readAt(folder), filepath.FromSlash(string(f.Name))))
		if err != nil || loss.IsCut(f.Size, info.Size()) {
			gone.Items++
			gone.Bytes += f.Size
		}
	}
	if 2*gone.Items == all.Items {
		return 2*gone.Bytes > all.Bytes
	}
	return 2*gone.Items > all.Items
}

// findUnreturned returns the paths that were emptied in the last snapshot and have content now, but not their former files.
func (c *pathNotes) findUnreturned(emptied []string) (paths []string) {
	if len(c.wasEmptied) == 0 {
		return nil
	}
	scope := snapshot.Snapshot{Paths: c.common.Paths, Omitted: c.archiver.Omitted()}.Scope()
	for _, path := range c.wasEmptied {
		if slices.Contains(emptied, path) || c.mayBeEmpty(path) || scope.Omits(snapshot.PathIn(path)) || !c.isFolder(path) {
			continue
		}
		if files := c.folderNote(path).Files; len(files) == 0 || c.areMostGone(path, files) {
			paths = append(paths, path)
		}
	}
	return paths
}

// sampledHost is folderNote.Host.
func (c *pathNotes) sampledHost() string {
	if c.common.OwnName {
		return ""
	}
	return c.common.Host
}

// folderNote returns the zero one for an unknown path.
func (c *pathNotes) folderNote(path string) folderNote {
	for _, note := range c.notes.read().Folders {
		if note.Host == c.sampledHost() && string(note.Path) == snapshot.SourcePath(path) {
			return note
		}
	}
	return folderNote{}
}

// keepSamples saves the samples of this backup. An emptied path keeps its note, and a path of ended loses it.
func (c *pathNotes) keepSamples(mounted, emptied, ended []string) {
	var all []folderNote
	earlier := c.notes.read().Folders
	replaced, view := snapshot.PathSet(ended), mounts.OwnView()
	for _, path := range slices.Concat(c.sampledPaths(), mounted) {
		at := snapshot.SourcePath(path)
		note := folderNote{Host: c.sampledHost(), Path: []byte(at), Files: c.sampler.of(at)}
		if len(note.Files) == 0 || slices.Contains(emptied, path) || !c.isFolder(path) {
			continue
		}
		if real, err := filepath.EvalSymlinks(path); err == nil {
			note.Mount = []byte(view.PointOf(real))
		}
		all = append(all, note)
		replaced[at] = true
	}
	for _, note := range earlier {
		if note.Host != c.sampledHost() || !replaced[string(note.Path)] {
			all = append(all, note)
		}
	}
	all = all[:min(len(all), sampledFolders)]
	if !slices.EqualFunc(all, earlier, folderNote.equal) {
		c.note(func(notes *notesContent) { notes.Folders = all })
	}
}

// sampleOfDisk is for notes that have no sample. It returns none unless the last snapshot records a disk at the path.
func (l *lastHeld) sampleOfDisk(ctx context.Context, path string) []sampledFile {
	if !l.looked {
		l.open(ctx)
	}
	if len(l.snaps) == 0 {
		return nil
	}
	snap := l.snaps[len(l.snaps)-1]
	if !snap.Info.Disks().Given()[path] {
		return nil
	}
	ctx, cancel := l.limitWalk(ctx, snap)
	defer cancel()
	sampler := newFolderSampler()
	sampler.watch(path)
	err := snapshot.Walk(ctx, l.source, snap.Info.Root, path, func(at string, n *snapshot.Node) error {
		if n.Type == snapshot.File {
			sampler.add(at, n)
		}
		return nil
	})
	if err != nil {
		l.Warn("no disk is mounted at %s any more; cannot check now whether its files are still there (%v)", path, err)
		return nil
	}
	return sampler.of(path)
}
