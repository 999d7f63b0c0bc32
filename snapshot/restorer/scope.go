package restorer

import (
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// isMarked reports whether the backup would leave out the content of a folder for a marker in it.
func isMarked(s snapshot.Scope, f *filesys.Folder) bool {
	return slices.ContainsFunc(s.Markers(), f.HasTag)
}
