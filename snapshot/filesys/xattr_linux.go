package filesys

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
)

// reach is a path to a name in the folder for calls that know no descriptors. It
// goes through the descriptor, so that it is short and cannot be led elsewhere.
func (f *Folder) reach(name string) string {
	if f.self == nil {
		return filepath.Join(f.path, name)
	}
	return fmt.Sprintf("/proc/self/fd/%d/%s", f.self.Fd(), name)
}

// Xattrs reads the extended attributes of anything in the folder, sorted; of a
// symbolic link, its own. A file system without them is not an error.
func (f *Folder) Xattrs(name string) ([]snapshot.Xattr, error) {
	path := f.reach(name)
	out, err := PathXattrs(path)
	if errors.Is(err, unix.ENOENT) && f.self != nil {
		return PathXattrs(filepath.Join(f.path, name)) // no /proc here
	}
	return out, err
}

// PathXattrs returns the extended attributes of the file at path.
func PathXattrs(path string) ([]snapshot.Xattr, error) {
	return readXattrs(
		func(p []byte) (int, error) { return unix.Llistxattr(path, p) },
		func(key string, p []byte) (int, error) { return unix.Lgetxattr(path, key, p) })
}

// FileXattrs does the same with an open file or directory.
func FileXattrs(f *os.File) ([]snapshot.Xattr, error) {
	fd := int(f.Fd())
	return readXattrs(
		func(p []byte) (int, error) { return unix.Flistxattr(fd, p) },
		func(key string, p []byte) (int, error) { return unix.Fgetxattr(fd, key, p) })
}

// readXattrs returns all that can be read, sorted, also with an error: one attribute that fails must
// not cost the ACL, or make the node invalid.
func readXattrs(list func([]byte) (int, error), get func(string, []byte) (int, error)) ([]snapshot.Xattr, error) {
	keys, err := ReadGrowing(list)
	if err == unix.ENOTSUP {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list extended attributes: %w", err)
	}
	var out []snapshot.Xattr
	var failed error
	total := 0
	for _, key := range slices.Compact(slices.Sorted(strings.SplitSeq(string(keys), "\x00"))) {
		if key == "" {
			continue
		}
		value, err := ReadGrowing(func(p []byte) (int, error) { return get(key, p) })
		switch {
		case err == unix.ENODATA: // removed since
		case err != nil:
			failed = cmp.Or(failed, fmt.Errorf("read extended attribute %q: %w", key, err))
		case total+len(key)+len(value) > snapshot.MaxXattrs || len(key) > snapshot.MaxXattrName:
			failed = cmp.Or(failed, fmt.Errorf("extended attributes: %w", snapshot.ErrTooLarge))
		default:
			total += len(key) + len(value)
			out = append(out, snapshot.Xattr{Name: []byte(key), Value: bytes.Clone(value)})
		}
	}
	return out, failed
}

// ReadGrowing calls read with larger buffers until the answer fits.
func ReadGrowing(read func([]byte) (int, error)) ([]byte, error) {
	buf := make([]byte, 256)
	for {
		n, err := read(buf)
		if err == nil {
			return buf[:n], nil
		}
		if err != unix.ERANGE || len(buf) > snapshot.MaxXattrs {
			return nil, err
		}
		buf = make([]byte, 8*len(buf))
	}
}
