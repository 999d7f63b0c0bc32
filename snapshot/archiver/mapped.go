package archiver

import (
	"time"

	"holdfast/internal/system/stall"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file holds the rule for writes through a shared memory map, which may leave a file's times as they are.
//
// SPEC: On tmpfs and overlayfs, a file that a program has mapped for writing is read, and is read again by the next backup.

// dirtyFor is far longer than Linux leaves a page dirty: 30 seconds, or 10 minutes on a laptop.
const dirtyFor = time.Hour

// mayBeMapped returns Node.Mapped for a file.
func (r *archiving) mayBeMapped(on *filesys.FileSystem, name string, n *snapshot.Node, id filesys.Identity) bool {
	if !on.InMemory() && !on.IsLayered() {
		return false
	}
	maps := r.maps()
	return maps.Has(id.Dev(), id.Ino()) || on.IsLayered() && maps.HasName(name) || on.InMemory() && maps.Hides(n.UID)
}

// exposeMappedWrites makes the next write through a shared memory map change the file's times. Linux sets them only
// when a clean page becomes dirty, so this writes back the dirty pages of a recently changed file. On an overlay only a
// full flush reaches them, which is worth its time if the programs of the file's owner cannot be examined.
func (r *archiving) exposeMappedWrites(j *fileJob, f filesys.SourceFile) {
	if time.Since(j.node.CTime.Time()) >= dirtyFor {
		return
	}
	flush := j.layered && r.maps().Hides(j.node.UID)
	_, _ = stall.Work(f.Mount(), func() (struct{}, error) { return struct{}{}, writeBack(f.File(), flush) }, nil, f.Probe) // a file that is refused can still be read
}
