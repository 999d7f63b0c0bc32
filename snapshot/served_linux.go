package snapshot

import (
	mounttable "holdfast/internal/system/mounts"
)

// servesSnapshots reports whether holdfast mount is at that name. It asks the kernel alone: the mount may
// be another user's, or dead. A backup that went in would read every snapshot of the vault.
func (f *folder) servesSnapshots(name string) bool {
	return f.self != nil && f.mountedAt(name, false) && f.mountType(name) == "fuse.holdfast"
}

// mountType returns the type of the file system of a name in an opened folder; empty if it is unknown.
func (f *folder) mountType(name string) string {
	id, _ := mountID(int(f.self.Fd()), name)
	return mounttable.TypeOf(id)
}
