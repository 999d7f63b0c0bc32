//go:build !windows

package filesys

import (
	"io/fs"

	"holdfast/snapshot"
)

// ChangeTime is not needed: such a system says it with all else of a file.
func (f *Folder) ChangeTime(string, fs.FileInfo) snapshot.Time { return snapshot.Time{} }
