package linkguard

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// lookOnly opens whatever has a name without waiting, even a pipe.
const lookOnly = os.O_RDONLY | syscall.O_NONBLOCK

// Open is os.Open under the rule. It is for a file whose content root is about to copy or hand over.
func Open(path string) (*os.File, error) { return OpenFile(path, os.O_RDONLY, 0) }

// ReadFile is os.ReadFile for the files that Open is for.
func ReadFile(path string) ([]byte, error) {
	f, err := Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

// WriteFile is os.WriteFile under the rule.
func WriteFile(path string, data []byte, perm fs.FileMode) error {
	f, err := OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, perm)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return cmp.Or(err, f.Close())
}

// Chmod is os.Chmod under the rule.
func Chmod(path string, mode fs.FileMode) error {
	if os.Geteuid() != 0 {
		return os.Chmod(path, mode)
	}
	f, err := openFile(path, lookOnly, 0)
	if err != nil {
		return err
	}
	return cmp.Or(f.Chmod(mode), f.Close())
}

// EvalSymlinks is filepath.EvalSymlinks for a path that is then written to. The result has no links
// left that the rule could judge, so they are judged here.
func EvalSymlinks(path string) (plain string, err error) {
	if os.Geteuid() != 0 {
		return filepath.EvalSymlinks(path)
	}
	const tries = 100 // another writer may replace the file at any moment
	for range tries {
		if plain, err = evalSymlinks(path); !errors.Is(err, errReplaced) {
			return plain, err
		}
	}
	return "", &fs.PathError{Op: "open", Path: path, Err: err}
}

func evalSymlinks(path string) (string, error) {
	plain, err := filepath.EvalSymlinks(path)
	if err != nil {
		return "", err
	}
	f, err := openFile(path, lookOnly, 0)
	if err != nil {
		return "", err
	}
	defer f.Close()
	judged, err := f.Stat()
	if err != nil {
		return "", err
	}
	if there, err := os.Lstat(plain); err != nil || !os.SameFile(judged, there) {
		return "", errReplaced
	}
	return plain, nil
}

// CreateTemp is os.CreateTemp under the rule.
func CreateTemp(dir, pattern string) (f *os.File, err error) {
	if os.Geteuid() != 0 {
		return os.CreateTemp(dir, pattern)
	}
	_, err = withNewName(dir, pattern, func(path string) (err error) {
		f, err = openFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
		return err
	})
	return f, err
}

// MkdirTemp is os.MkdirTemp under the rule.
func MkdirTemp(dir, pattern string) (string, error) {
	if os.Geteuid() != 0 {
		return os.MkdirTemp(dir, pattern)
	}
	return withNewName(dir, pattern, func(path string) error { return mkdir(path, 0o700) })
}

// withNewName calls create with random digits in the place of the pattern's last "*", or at its end,
// until the name is free.
func withNewName(dir, pattern string, create func(path string) error) (path string, err error) {
	const tries = 10000
	prefix, suffix, _ := strings.CutLast(pattern, "*")
	prefix = strings.TrimSuffix(cmp.Or(dir, os.TempDir()), "/") + "/" + prefix
	for range tries {
		path = prefix + strconv.FormatUint(uint64(rand.Uint32()), 10) + suffix
		if err = create(path); !errors.Is(err, fs.ErrExist) {
			break
		}
	}
	if err != nil {
		return "", err
	}
	return path, nil
}
