//go:build unix

package putback

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// giveLike gives a folder the owner of a restored one. Only root can, and any other user owns the restored files already.
func giveLike(dir string, restored fs.FileInfo) {
	if stat, ok := restored.Sys().(*syscall.Stat_t); ok {
		_ = os.Lchown(dir, int(stat.Uid), int(stat.Gid))
	}
}

// mayFill reports whether this user may write to a path, or to the nearest folder above it that exists.
func mayFill(path string) bool {
	err := unix.Access(path, unix.W_OK)
	if above := filepath.Dir(path); errors.Is(err, fs.ErrNotExist) && above != path {
		return mayFill(above)
	}
	return !errors.Is(err, fs.ErrPermission)
}
