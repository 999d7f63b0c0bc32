package filetarget

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// Why a target cannot be used. Each completes a sentence that begins with the path.
var (
	ErrNotOneFile = errors.New("is a file, so only a single file can be restored to it")
	ErrNotFolder  = errors.New("is a file, where a folder is needed")
	ErrSpecial    = errors.New("is a device, a pipe or a socket, which a restore does not replace")
	ErrDangling   = errors.New("is a link to something that does not exist")
)

// Error refuses a target. It is also a syscall.ENOTDIR.
type Error struct {
	Path string // the target, or what is in the way above it
	Why  error
}

func (e *Error) Error() string   { return fmt.Sprintf("%q %v", e.Path, e.Why) }
func (e *Error) Unwrap() []error { return []error{e.Why, syscall.ENOTDIR} }

// IsFile reports whether a target is a regular file, a link to one, or a link to nothing.
func IsFile(target string) bool {
	if _, err := os.Lstat(target); err != nil || isStream(target) {
		return false
	}
	info, err := os.Stat(target)
	if err != nil {
		return os.IsNotExist(err)
	}
	return info.Mode().IsRegular()
}

// isStream reports whether a path names an open descriptor, behind which may be a log that must not be replaced.
func isStream(path string) bool {
	dir := filepath.ToSlash(filepath.Dir(path))
	isOfProcess := strings.HasPrefix(dir, "/proc/") && strings.HasSuffix(dir, "/fd")
	return dir == "/dev" || dir == "/dev/fd" || isOfProcess
}

// CheckFolder returns an Error if something that is no folder is at a target, or above it. Other obstacles show when
// the folder is made.
func CheckFolder(target string) error {
	path := target
	for {
		if _, err := os.Lstat(path); err == nil {
			break
		}
		above, _ := filepath.Split(path) // Dir would resolve a ".." without regard to links
		if above = strings.TrimRight(above, `/`+string(filepath.Separator)); above == "" || above == path {
			return nil
		}
		path = above
	}
	switch info, err := os.Stat(path); {
	case os.IsNotExist(err):
		return &Error{path, ErrDangling}
	case err != nil || info.IsDir():
		return nil
	case IsFile(path):
		return &Error{path, ErrNotFolder}
	}
	return &Error{path, ErrSpecial}
}
