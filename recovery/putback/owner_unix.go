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
		_ = os.Lchown(dir+"/.", int(stat.Uid), int(stat.Gid))
	}
}

// checkPrivate refuses a folder that another user has made, and can plant links in. Sticks and shares choose the
// owner of what root makes, so a new file shows who that is.
func checkPrivate(dir string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	probe, err := os.CreateTemp(dir, "")
	if err != nil {
		return err
	}
	var made, folder unix.Stat_t
	err = errors.Join(unix.Fstat(int(probe.Fd()), &made), unix.Stat(dir, &folder), probe.Close(), os.Remove(probe.Name()))
	if err == nil && made.Uid != folder.Uid {
		return errors.New("another user has replaced the folder " + stageName)
	}
	return err
}

// mayFill reports whether this user may write to a path, or to the nearest folder above it that exists.
func mayFill(path string) bool {
	err := unix.Access(path, unix.W_OK)
	if above := filepath.Dir(path); errors.Is(err, fs.ErrNotExist) && above != path {
		return mayFill(above)
	}
	return !errors.Is(err, fs.ErrPermission)
}
