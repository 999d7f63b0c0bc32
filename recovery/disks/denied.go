package disks

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
)

// Denied reports whether this user was not allowed to read a file or folder.
func (s *Set) Denied() bool { return s.denied.Load() }

// Unsearched returns the first volume or given folder in which a lack of permission may hide a snapshot
// without a sign of it; it is empty if there is none.
func (s *Set) Unsearched() string {
	if dir := s.unsearched.Load(); dir != nil {
		return *dir
	}
	return ""
}

// noteUnsearched takes the error of a folder or of a member's database. Other files leave their names as signs.
func (s *Set) noteUnsearched(path string, err error) {
	if !errors.Is(err, fs.ErrPermission) {
		return
	}
	const sep = string(filepath.Separator)
	dir := s.volumeOf(path)
	names := strings.Split(strings.TrimPrefix(path[len(dir):], sep), sep)
	inVolume := slices.ContainsFunc(s.Volumes, func(v *Volume) bool { return v.Dir == dir })
	if slices.Contains(names, orphanage) || inVolume && !isPart(dir, names[0]) {
		return // file systems keep folders of their own, which are closed to all but root
	}
	s.unsearched.CompareAndSwap(nil, &dir)
}
