package filesys

import (
	"io"
	"io/fs"
	"os"

	"holdfast/snapshot"
)

const (
	ReadFlags  = 0
	quietFlags = 0
)

// FillSystem has nothing to add: such a system has no owners by number.
func FillSystem(*snapshot.Node, fs.FileInfo) Identity { return Identity{} }

// Sparse reports false: holes are found on Linux alone.
func Sparse(fs.FileInfo) bool { return false }

// KnowsHoles reports true, because FindExtents claims no holes here.
func KnowsHoles(*os.File) bool { return true }

// FindExtents gives the whole file as one piece.
func FindExtents(_ io.Seeker, size int64) ([]int64, error) { return []int64{0, size}, nil }
