package atomicfile

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/windows"
)

// readerLimit outlasts a virus scanner, a metrics collector or another command that reads a file.
const readerLimit = 10 * time.Second

// rename falls back on the rename of os.Root, which has POSIX semantics where the file system offers them.
// That replaces a file at once if its readers allow deletion.
func rename(from, to string) error {
	err := os.Rename(from, to)
	if !mayBeHeld(err) || filepath.Dir(from) != filepath.Dir(to) {
		return err
	}
	root, closed := os.OpenRoot(filepath.Dir(to))
	if closed != nil {
		return err
	}
	defer root.Close()
	if root.Rename(filepath.Base(from), filepath.Base(to)) != nil {
		return err
	}
	return nil
}

func mayBeHeld(err error) bool {
	return errors.Is(err, windows.ERROR_ACCESS_DENIED) || errors.Is(err, windows.ERROR_SHARING_VIOLATION)
}

// despiteReaders repeats a rename while an open file may be its obstacle. A folder or a read-only file
// at the target causes the same error, and is not waited for.
func despiteReaders(try func() error, target func() (os.FileInfo, error)) error {
	limit := time.Now().Add(readerLimit)
	for pause := time.Millisecond; ; pause = min(2*pause, 20*time.Millisecond) {
		err := try()
		if !mayBeHeld(err) {
			return err
		}
		if info, absent := target(); absent == nil && (info.IsDir() || info.Mode()&0o200 == 0) {
			return err
		}
		if time.Now().After(limit) {
			return fmt.Errorf("another program may have the file open: %w", err)
		}
		<-time.After(rand.N(pause)) // at random, so as not to keep step with a reader that polls
	}
}
