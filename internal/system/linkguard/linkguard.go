package linkguard

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// ErrForeignLink says that a path has a link which root does not follow. The error that wraps it
// names the link, its owner and where it leads. It is also syscall.EACCES, as the kernel's refusal of a
// link is, so no caller takes it for damage.
var ErrForeignLink error = refusal("root follows another user's link only to what that user owns")

// Advice says what to do about an ErrForeignLink.
const Advice = "check where the link leads; if you trust that, give the link itself to root with chown -h root LINK"

// IsDenied reports whether an error is a lack of permissions, and not a refused link. Advice to change an owner
// suits only the former: for a link, it would have root give the link's target away.
func IsDenied(err error) bool {
	return errors.Is(err, fs.ErrPermission) && !errors.Is(err, ErrForeignLink)
}

// errReplaced says that a name stood for different files within one walk.
var errReplaced error = refusal("it was replaced while it was opened")

type refusal string

func (r refusal) Error() string { return string(r) }
func (refusal) Unwrap() error   { return syscall.EACCES }

// OpenFile is os.OpenFile under the rule. A file that is refused is neither created nor truncated.
func OpenFile(path string, flag int, perm fs.FileMode) (*os.File, error) {
	if os.Geteuid() != 0 {
		return os.OpenFile(path, flag, perm)
	}
	return openFile(path, flag, perm)
}

// OpenRoot is os.OpenRoot under the rule. The rule covers the way to the folder. The methods of the
// Root follow any link that stays inside it, so open a folder below it by its whole path.
func OpenRoot(path string) (*os.Root, error) {
	if os.Geteuid() != 0 {
		return os.OpenRoot(path)
	}
	return openRoot(path)
}

// MkdirAll is os.MkdirAll under the rule. It also refuses a folder that exists behind a refused link.
func MkdirAll(path string, perm fs.FileMode) error {
	if os.Geteuid() != 0 {
		return os.MkdirAll(path, perm)
	}
	return mkdirAll(path, perm)
}
