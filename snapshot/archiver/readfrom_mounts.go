package archiver

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	mounttable "holdfast/internal/system/mounts"
	"holdfast/internal/system/stall"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file holds the rule for what is mounted below a folder that is read from a snapshot.
//
// SPEC: A disk that is mounted below the live path is read live, as the job would read it without `read-from`.

// liveMounts are those mounts. The zero value has none.
type liveMounts struct {
	places    readFrom              // the snapshots, and each live mount in its own place
	points    map[mountPoint]string // the folders in which they are mounted, without links
	snapshots map[fileNumber]bool   // the top folders
	mounted   map[string]bool       // their live paths
	unshown   []string              // live paths of mounts for which a snapshot has no folder
}

// mountPoint is a name in a folder of a snapshot. Links may lead to that folder, so its path would not do.
type mountPoint struct {
	in   fileNumber
	name string
}

func numberOf(id filesys.Identity) fileNumber { return fileNumber{id.Dev(), id.Ino()} }

// findLiveMounts makes no call to the mounts themselves: they may be dead, or excluded.
func findLiveMounts(snapshots readFrom, systems *filesys.FileSystems) liveMounts {
	l := liveMounts{places: maps.Clone(snapshots), points: map[mountPoint]string{}, snapshots: map[fileNumber]bool{}, mounted: map[string]bool{}}
	for live, folder := range snapshots {
		real, err := systems.Resolve(live)
		if err != nil {
			continue // nothing is mounted in a folder that does not exist
		}
		if info, err := systems.Stat(folder); err == nil && folder != real {
			l.snapshots[numberOf(filesys.FillSystem(new(snapshot.Node), info))] = true
		}
		var settled []string // the mounts below these need no look
		for other := range snapshots {
			if other != live && isAtOrBelow(other, live) {
				settled = append(settled, other)
			}
		}
		for _, point := range mounttable.PointsBelow(real) {
			path := filepath.Join(live, point[len(real):])
			isSettled := slices.ContainsFunc(settled, func(dir string) bool { return isAtOrBelow(path, dir) })
			if isSettled || folder != real && snapshots.holds(point) {
				continue
			}
			if l.add(path, point, snapshots.at(path), systems) {
				settled = append(settled, path)
			}
		}
	}
	slices.Sort(l.unshown)
	return l
}

func isAtOrBelow(path, dir string) bool {
	const separator = string(filepath.Separator)
	return strings.HasPrefix(path+separator, strings.TrimSuffix(dir, separator)+separator)
}

// add records a mount, unless the snapshot shows it. A preview has the live folder as its snapshot.
func (l *liveMounts) add(live, point, inSnapshot string, systems *filesys.FileSystems) (added bool) {
	above, on, err := systems.Follow(filepath.Dir(inSnapshot))
	var in filesys.Identity
	if err == nil {
		in = filesys.FillSystem(new(snapshot.Node), above)
	}
	hasFolder := err == nil && !isStandIn(on, in)
	if hasFolder && inSnapshot != point {
		info, on, err := systems.Follow(inSnapshot)
		if hasFolder = err == nil && info.IsDir(); err == nil {
			id := filesys.FillSystem(new(snapshot.Node), info)
			isOwnVolume := info.IsDir() && id.Dev() != in.Dev() && !isStandIn(on, id)
			if isOwnVolume || slices.Contains(mounttable.PointsBelow(filepath.Dir(inSnapshot)), inSnapshot) {
				return false
			}
		}
	}
	if !hasFolder {
		l.unshown = append(l.unshown, live)
		return true
	}
	l.points[mountPoint{numberOf(in), filepath.Base(point)}] = filepath.Dir(point)
	l.places[live], l.mounted[live] = live, true
	return true
}

// openLive has a visit to a mount point in a snapshot look at the live folder. It returns that folder, which the
// caller releases, or nil for any other name.
func (r *archiving) openLive(v *visit) *filesys.Folder {
	dir, isMount := r.live.points[mountPoint{numberOf(v.parent.dev), v.name}]
	if !isMount {
		return nil
	}
	info, on, err := r.systems.Follow(dir)
	f := filesys.FolderByPath(dir) // after an error, the visit reports it
	if err == nil {
		v.dev = filesys.FillSystem(new(snapshot.Node), info)
		if opened, err := stall.Open(on.Mount(), func() (*filesys.Folder, error) { return filesys.OpenFolder(dir) }, (*filesys.Folder).Release); err == nil {
			f = opened
		}
	}
	f.SetOn(on)
	v.in, v.live = f, true
	return f
}

// noteLive names a mount that the walk enters.
func (r *archiving) noteLive(v *visit) {
	if v.live && !ofSystem(v.path()) {
		r.notes.live.addOnce(v.path())
	}
}

// noteGivenLive names the mounts that are given paths, or hold one.
func (r *archiving) noteGivenLive(s *sources) {
	if r.live.mounted[s.live] {
		r.notes.live.addOnce(snapshot.SourcePath(s.live))
	}
	for _, c := range s.sorted() {
		r.noteGivenLive(c)
	}
}

// reentersSnapshot reports whether the walk has found a snapshot in a mount that is read live.
func (l *liveMounts) reentersSnapshot(path string, id filesys.Identity) bool {
	if !l.snapshots[numberOf(id)] {
		return false
	}
	for live := range l.mounted {
		if isAtOrBelow(path, live) {
			return true
		}
	}
	return false
}

// noteUnshown names the mounts that the backup would have come to if their folders were in the snapshot.
func (r *archiving) noteUnshown(given []string) {
	if len(r.live.unshown) == 0 {
		return
	}
	scope := snapshot.NewScope(given, &r.omitted.Omitted)
	for _, path := range r.live.unshown {
		switch {
		case !scope.Covers(path) || ofSystem(path) || transientMount.MatchString(path):
		case r.options.OneFileSystem:
			r.notes.others.add(path)
		default:
			r.notes.unshown.add(path)
		}
	}
}
