package diskfault

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestEachErrorHasItsKind(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	for cause, want := range map[error]Kind{
		syscall.ENOSPC:    Full,
		syscall.EDQUOT:    Full,
		ErrNoInodes:       NoInodes,
		syscall.EROFS:     ReadOnly,
		syscall.EIO:       Failing,
		syscall.EUCLEAN:   Failing,
		syscall.EBADMSG:   Failing,
		syscall.ENODATA:   Failing,
		syscall.ETIMEDOUT: Silent,
		syscall.ENOLINK:   Silent,
		syscall.ENODEV:    Silent,
		syscall.EACCES:    None,
		syscall.ENOENT:    None,
		syscall.EMFILE:    None,

		errors.Join(syscall.ENOSPC, syscall.EIO):   Failing,
		errors.Join(syscall.ENOSPC, syscall.EROFS): ReadOnly,
	} {
		if got := Of(fmt.Errorf("store: %w", &fs.PathError{Op: "write", Path: path, Err: cause})); got != want {
			t.Errorf("%v is of kind %d, and not %d", cause, got, want)
		}
	}
	if got := Of(os.NewSyscallError("connect", syscall.ETIMEDOUT)); got != None {
		t.Errorf("a socket's timeout is of kind %d", got)
	}
	if got := Of(nil); got != None {
		t.Errorf("no error is of kind %d", got)
	}
}
