package restorer

import (
	"os"
	"path/filepath"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// roomTally adds up the room that a dry run would need.
type roomTally struct {
	byFolder map[string]diskRoom
	linked   map[[2]int64]bool // the files with several names that are counted
	above    string            // the nearest folder that exists above a target that does not
}

// diskRoom is what a restore needs on one file system.
type diskRoom struct {
	growth   int64
	replaced int64 // the largest old file, which stays until its new one is complete
}

// countRoom counts a file that a dry run would write.
func (r *restoring) countRoom(j *restoreJob) {
	t, n := &r.room, &j.node
	if n.Type != snapshot.File || t.linked[n.Link] {
		return
	}
	if t.byFolder == nil {
		t.byFolder, t.linked, t.above = map[string]diskRoom{}, map[[2]int64]bool{}, nearestExisting(r.options.Target)
	}
	if n.Linked() {
		t.linked[n.Link] = true
	}
	folder := t.above
	for d := j.dir; d != nil; d = d.parent {
		if d.disk != nil {
			folder = d.disk.folder.Path()
			break
		}
	}
	room, size := t.byFolder[folder], n.Size
	if n.Extents != nil {
		size = snapshot.SumLengths(n.Extents)
	}
	room.growth += size
	if j.dir.folder != nil && j.spot.found {
		if old, err := j.dir.folder.Lstat(j.spot.name); err == nil && !filesys.Sparse(old) {
			room.growth, room.replaced = room.growth-old.Size(), max(room.replaced, old.Size())
		}
	}
	t.byFolder[folder] = room
}

// needed returns Summary.Room.
func (t *roomTally) needed() map[string]int64 {
	if t.byFolder == nil {
		return nil
	}
	all := map[string]int64{}
	for folder, room := range t.byFolder {
		all[folder] = max(room.growth+room.replaced, 0)
	}
	return all
}

// nearestExisting returns a path, or the first folder above it that exists.
func nearestExisting(path string) string {
	for path != filepath.Dir(path) {
		if _, err := os.Lstat(path); !os.IsNotExist(err) {
			break
		}
		path = filepath.Dir(path)
	}
	return path
}
