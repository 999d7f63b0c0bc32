package filetarget

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"

	"holdfast/internal/system/linkguard"
)

// Why a target cannot be used. Each completes a sentence that begins with the path.
var (
	ErrNotOneFile = errors.New("is a file, so only a single file can be restored to it")
	ErrNotFolder  = errors.New("is a file, where a folder is needed")
	ErrSpecial    = errors.New("is a device, a pipe or a socket, which a restore does not replace")
	ErrDangling   = errors.New("is a link to something that does not exist")
	ErrLink       = errors.New("is a link, and a restored file is not written through one")
	ErrOtherName  = errors.New("is a file with another name than the one that was picked")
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

// IsLink reports whether a target is a symbolic link, and is not written as a folder.
func IsLink(target string) bool {
	info, err := os.Lstat(target)
	return err == nil && info.Mode()&os.ModeSymlink != 0 && !isStream(target)
}

// AsFolder returns a target in the form that is never a file's path.
func AsFolder(target string) string {
	if _, name := filepath.Split(target); name == "" {
		return target
	}
	return target + string(filepath.Separator)
}

// IsPathOf reports whether a target is the path that a file gets if it is restored alone. That is an existing file, or a
// new name that is the file's own or has its extension. File is a path in a snapshot.
func IsPathOf(target, file string) bool {
	name := NewName(target)
	if name == "" {
		return IsFile(target)
	}
	return Fits(name, file)
}

// Fits reports whether a name is a file's own, or has its extension. File is a path in a snapshot.
func Fits(name, file string) bool {
	hasSameExtension := HasExtension(name) && path.Ext(name) == path.Ext(file)
	return hasSameExtension || name == path.Base(file)
}

// NewName returns the last name in a target that does not exist. It is empty if the target exists, or is written as a folder.
func NewName(target string) string {
	_, name := filepath.Split(target)
	isDots := name == "." || name == ".."
	if _, err := os.Lstat(target); isDots || !os.IsNotExist(err) {
		return ""
	}
	return name
}

// HasExtension reports whether something follows the last dot of a name.
func HasExtension(name string) bool { return len(path.Ext(name)) > 1 }

// isStream reports whether a path names an open descriptor, behind which may be a log that must not be replaced.
func isStream(target string) bool {
	dir := filepath.ToSlash(filepath.Dir(target))
	isOfProcess := strings.HasPrefix(dir, "/proc/") && strings.HasSuffix(dir, "/fd")
	return dir == "/dev" || dir == "/dev/fd" || isOfProcess
}

// CheckFolder returns an Error if something that is no folder is at a target, or above it. Other obstacles show when
// the folder is made.
func CheckFolder(target string) error {
	at := target
	for {
		if _, err := os.Lstat(at); err == nil {
			break
		}
		above, _ := filepath.Split(at) // Dir would resolve a ".." without regard to links
		if above = strings.TrimRightFunc(above, isSeparator); above == "" || above == at {
			return nil
		}
		at = above
	}
	switch info, err := os.Stat(at); {
	case os.IsNotExist(err):
		return &Error{at, ErrDangling}
	case err != nil || info.IsDir():
		return nil
	case IsFile(at):
		return &Error{at, ErrNotFolder}
	}
	return &Error{at, ErrSpecial}
}

// CheckLinks returns a linkguard.ErrForeignLink if root may not write to a folder, which need not exist. It serves an
// early refusal: a writer still opens the folder under the rule.
func CheckLinks(dir string) error {
	root, err := linkguard.OpenRoot(cmp.Or(dir, "."))
	if err == nil {
		return root.Close()
	}
	if errors.Is(err, linkguard.ErrForeignLink) {
		return err
	}
	return nil
}

func isSeparator(r rune) bool { return r == '/' || r == filepath.Separator }
