package filesys

import (
	mounttable "holdfast/internal/system/mounts"
)

// ServesSnapshots reports whether holdfast mount is at that name. It asks the kernel alone: the mount may
// be another user's, or dead. A backup that went in would read every snapshot of the vault.
func (f *Folder) ServesSnapshots(name string) bool {
	return f.self != nil && f.MountedAt(name, false) && f.mountType(name) == "fuse.holdfast"
}

// mountType returns the type of the file system of a name in an opened folder; empty if it is unknown.
func (f *Folder) mountType(name string) string {
	id, _ := MountID(int(f.self.Fd()), name)
	return mounttable.TypeOf(id)
}
