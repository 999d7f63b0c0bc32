package filesys

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// IsGone reports whether an error says that a file may have been removed; on a share that is
// known only when an open one is read.
func IsGone(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESTALE) }

// Cause strips the operation and the path from an error of package os: the
// listing names the path itself.
func Cause(err error) error {
	var p *fs.PathError
	var l *os.LinkError
	var s *os.SyscallError
	switch {
	case errors.As(err, &p):
		return p.Err
	case errors.As(err, &l):
		return l.Err
	case errors.As(err, &s):
		return s.Err
	}
	return err
}

// ErrReplaced says that a name came to stand for another file between two calls.
var ErrReplaced = errors.New("replaced while it was read")
