// Package subpath tells whether a path lies in a folder, through links and second mounts. It knows nothing of backups,
// and stands on the file system alone.
package subpath

import (
	"os"
	"path/filepath"
)

// Within reports whether a path is a folder or lies in it, through any link and in any spelling. It returns
// the path as a walk of the folder spells it. Neither needs to exist.
func Within(folder, path string) (string, bool) {
	top := Resolved(folder)
	topInfo, missing := os.Stat(top)
	for at, below := Resolved(path), ""; ; at, below = filepath.Dir(at), filepath.Join(filepath.Base(at), below) {
		info, err := os.Stat(at)
		isSameFolder := err == nil && missing == nil && os.SameFile(info, topInfo)
		if at == top || isSameFolder {
			return filepath.Join(folder, below), true
		}
		if at == filepath.Dir(at) {
			return "", false
		}
	}
}

// Resolved follows the links in as much of a path as exists.
func Resolved(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		path = whole
	}
	if plain, err := filepath.EvalSymlinks(path); err == nil {
		return plain
	}
	if dir := filepath.Dir(path); dir != path {
		return filepath.Join(Resolved(dir), filepath.Base(path))
	}
	return path
}
