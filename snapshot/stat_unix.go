//go:build unix && !linux

package snapshot

import (
	"io"
	"io/fs"
	"os"
	"syscall"
)

const (
	readFlags  = syscall.O_NONBLOCK | syscall.O_NOFOLLOW
	quietFlags = 0
)

// fillSystem adds owner and status change. Device numbers are not portable and are left
// out here.
func fillSystem(n *Node, info fs.FileInfo) identity {
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return identity{}
	}
	n.UID, n.GID = int64(st.Uid), int64(st.Gid)
	n.CTime = statusChange(st)
	return identity{uint64(st.Dev), uint64(st.Ino), uint64(st.Nlink), true}
}

func sparse(fs.FileInfo) bool { return false }

func knowsHoles(*os.File) bool { return true }

func findExtents(_ io.Seeker, size int64) ([]int64, error) { return []int64{0, size}, nil }
