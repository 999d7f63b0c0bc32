package atomicfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/owner"
)

// Temporary files are called ".<name>.<random>.tmp" and stand in the folder of the
// file that they will replace.
const (
	tempPrefix = "."
	tempSuffix = ".tmp"
)

// createPerm is the mode of files made by Create: what this program keeps is for
// its own user.
const createPerm = 0o600

// File is a new content for a path, invisible there until Commit.
type File struct {
	f    *os.File // nil once committed or aborted
	path string
}

// Create starts a new content for path. The caller ends with Commit, or with
// Abort, which is a no-op after Commit and may be deferred.
func Create(path string) (*File, error) { return create(path, createPerm) }

func create(path string, perm fs.FileMode) (*File, error) {
	if err := isFile(path); err != nil {
		return nil, fmt.Errorf("create file: %w", err)
	}
	f, err := linkguard.CreateTemp(filepath.Dir(path), tempPrefix+filepath.Base(path)+".*"+tempSuffix)
	if err != nil {
		return nil, fmt.Errorf("create file: %w", err)
	}
	t := &File{f: f, path: path}
	// CreateTemp makes files of mode 0600.
	if perm != createPerm {
		if err := f.Chmod(perm); err != nil {
			t.Abort()
			return nil, fmt.Errorf("create file: %w", err)
		}
	}
	return t, nil
}

// Write appends p to the new content.
func (t *File) Write(p []byte) (int, error) {
	if t.f == nil {
		return 0, fs.ErrClosed
	}
	return t.f.Write(p)
}

// Commit puts the new content in the place of the old one. When it returns nil the
// new content survives a crash. On an error the old content is in place, unless the
// very last step failed, the flush of the folder: then it is either.
func (t *File) Commit() error {
	if t.f == nil {
		return fmt.Errorf("commit file: %w", fs.ErrClosed)
	}
	f := t.f
	t.f = nil
	err := f.Sync()
	if e := f.Close(); err == nil {
		err = e
	}
	if err == nil {
		err = Rename(f.Name(), t.path)
	}
	if err != nil {
		// The error that matters is the first one.
		_ = linkguard.Remove(f.Name())
		return fmt.Errorf("commit file: %w", err)
	}
	return UnlessUnable(SyncDir(filepath.Dir(t.path)))
}

// UnlessUnable returns the error of a flush, unless the file system has no way to flush, as that of some
// shares: the file is there, and as safe as it can be.
func UnlessUnable(err error) error {
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}

// Abort throws the new content away.
func (t *File) Abort() error {
	if t.f == nil {
		return nil
	}
	f := t.f
	t.f = nil
	return errors.Join(f.Close(), linkguard.Remove(f.Name()))
}

// WriteFile makes data the whole content of path, which is created with exactly
// the mode perm, or replaced. Its promise is that of Commit.
func WriteFile(path string, data []byte, perm fs.FileMode) error {
	t, err := create(path, perm)
	if err != nil {
		return err
	}
	return t.finish(data)
}

func (t *File) finish(data []byte) error {
	if _, err := t.Write(data); err != nil {
		t.Abort()
		return fmt.Errorf("write file: %w", err)
	}
	return t.Commit()
}

// WriteOwned is WriteFile for the folders of a service: what root writes there belongs to whom
// the old file or the folder belongs, as package owner says. It does not replace a link that
// package linkguard refuses, because the new content may have been read through that link.
func WriteOwned(path string, data []byte, perm fs.FileMode) error {
	t, err := createOwned(path, perm)
	if err != nil {
		return err
	}
	return t.finish(data)
}

func createOwned(path string, perm fs.FileMode) (*File, error) {
	if _, err := os.Readlink(path); err == nil {
		if _, err := linkguard.EvalSymlinks(path); errors.Is(err, linkguard.ErrForeignLink) {
			return nil, fmt.Errorf("write file: %w", err)
		}
	}
	t, err := create(path, perm)
	if err != nil {
		return nil, err
	}
	if err := owner.Give(t.f, path); err != nil {
		t.Abort()
		return nil, fmt.Errorf("write file: %w", err)
	}
	return t, nil
}

// RemoveTemp removes what interrupted writers have left in a folder. The caller
// knows that no other is at work there.
func RemoveTemp(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("remove temporary files: %w", err)
	}
	var failed error
	for _, e := range entries {
		if !IsTemp(e) {
			continue
		}
		if err := linkguard.Remove(filepath.Join(dir, e.Name())); err != nil && !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, fmt.Errorf("remove temporary file: %w", err))
		}
	}
	return failed
}

// IsTemp reports whether a file is one that RemoveTemp removes.
func IsTemp(e fs.DirEntry) bool {
	return e.Type().IsRegular() && strings.HasPrefix(e.Name(), tempPrefix) && strings.HasSuffix(e.Name(), tempSuffix)
}

// Destroy overwrites the file of a secret with zeros, flushes that, and removes the file;
// one that is not there is no error. What a file system or a disk keeps of old blocks is
// out of reach. After a crash in between the file begins with a zero.
func Destroy(path string) error {
	f, err := linkguard.OpenFile(path, os.O_WRONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("destroy file: %w", err)
	}
	info, err := f.Stat()
	if err == nil {
		_, err = f.Write(make([]byte, info.Size()))
	}
	if err := errors.Join(err, f.Sync(), f.Close(), linkguard.Remove(path)); err != nil {
		return fmt.Errorf("destroy file: %w", err)
	}
	return SyncDir(filepath.Dir(path))
}
