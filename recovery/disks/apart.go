package disks

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file tells whether writing to a path could change a volume.

// Holds returns the volume that a path is in, or would be in once it is made; nil for none.
func (s *Set) Holds(path string) *Volume {
	return s.first(func(v *Volume) bool { return Within(path, v.Dir) })
}

// Below returns a volume that is in a folder; nil for none.
func (s *Set) Below(dir string) *Volume {
	return s.first(func(v *Volume) bool { return Within(v.Dir, dir) })
}

// OriginalBelow is Below without the copies that CopyTo has made in that folder.
func (s *Set) OriginalBelow(dir string) *Volume {
	return s.first(func(v *Volume) bool { return Within(v.Dir, dir) && !v.isCopyIn(dir) })
}

func (s *Set) first(is func(*Volume) bool) *Volume {
	if i := slices.IndexFunc(s.Volumes, is); i >= 0 {
		return s.Volumes[i]
	}
	return nil
}

// Within reports whether a path is a folder or leads into it. Neither need exist.
func Within(path, dir string) bool {
	for _, folder := range meanings(dir) {
		if slices.ContainsFunc(meanings(path), func(p string) bool { return isBelow(p, folder) }) {
			return true
		}
	}
	return false
}

// meanings returns where a path may lead: the system follows a link before "..", and package filepath drops it.
func meanings(path string) []string {
	abs, _ := filepath.Abs(path) // an empty result is in no folder
	all := []string{abs, filepath.Clean(path), path}
	for i, p := range all {
		if wd, err := os.Getwd(); err == nil && !filepath.IsAbs(p) {
			p = wd + string(filepath.Separator) + p
		}
		all[i] = resolve(p, maxLinks)
	}
	return slices.Compact(all)
}

// maxLinks is how many links to what does not exist are followed in a row.
const maxLinks = 8

// resolve returns an absolute path without links. Its end, and that of a link, need not exist.
func resolve(path string, links int) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	dir, name := filepath.Split(strings.TrimRight(filepath.FromSlash(path), string(filepath.Separator)))
	if dir == "" || name == "" {
		return path
	}
	dir = resolve(dir, links)
	to, err := os.Readlink(filepath.Join(dir, name))
	switch {
	case err != nil || links == 0:
		return filepath.Join(dir, name)
	case !filepath.IsAbs(to):
		to = dir + string(filepath.Separator) + to
	}
	return resolve(to, links-1)
}

// isBelow compares resolved paths. A folder that is mounted twice is known under both names.
func isBelow(path, dir string) bool {
	folder, absent := os.Stat(dir)
	for ; path != dir; path = filepath.Dir(path) {
		if info, err := os.Stat(path); err == nil && absent == nil && os.SameFile(info, folder) {
			break
		}
		if path == filepath.Dir(path) {
			return false
		}
	}
	return true
}
