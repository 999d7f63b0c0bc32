//go:build unix && !linux

package filesys

import (
	"io"
	"io/fs"
	"os"
	"syscall"

	"holdfast/snapshot"
)

const (
	ReadFlags  = syscall.O_NONBLOCK | syscall.O_NOFOLLOW
	quietFlags = 0
)

// FillSystem adds owner and status change. Device numbers are not portable and are left
// out here.
func FillSystem(n *snapshot.Node, info fs.FileInfo) Identity {
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return Identity{}
	}
	n.UID, n.GID = int64(st.Uid), int64(st.Gid)
	n.CTime = statusChange(st)
	return Identity{uint64(st.Dev), uint64(st.Ino), uint64(st.Nlink), true}
}

// Sparse reports false: holes are found on Linux alone.
func Sparse(fs.FileInfo) bool { return false }

// KnowsHoles reports true, because FindExtents claims no holes here.
func KnowsHoles(*os.File) bool { return true }

// FindExtents gives the whole file as one piece.
func FindExtents(_ io.Seeker, size int64) ([]int64, error) { return []int64{0, size}, nil }
