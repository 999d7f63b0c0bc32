package snapshot

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// maxPathBytes is how much of a snapshot the given paths may take.
const maxPathBytes = 4 << 20

// Named returns how a snapshot names what was given, absolute and clean: as it was given;
// or, where that is too much to be named, by the folders that hold it, and then within is
// true (Snapshot.Within).
func Named(paths []string) (named []string, within bool) {
	for !fits(paths) {
		var folders []string
		for _, p := range paths {
			folders = append(folders, filepath.Dir(p))
		}
		slices.Sort(folders)
		paths, within = topmost(slices.Compact(folders)), true
	}
	return paths, within
}

func fits(paths []string) bool {
	size := 0
	for _, p := range paths {
		size += len(p) + 8
	}
	return len(paths) <= maxPaths && size <= maxPathBytes
}

// topmost leaves out what lies in another one of the folders.
func topmost(folders []string) []string {
	is := make(map[string]bool, len(folders))
	for _, f := range folders {
		is[f] = true
	}
	return slices.DeleteFunc(folders, func(f string) bool {
		for up := filepath.Dir(f); len(up) < len(f); f, up = up, filepath.Dir(up) {
			if is[up] {
				return true
			}
		}
		return false
	})
}

// Absolute returns a path without "..". Where that leads out of a folder which a link has led
// into, the system finds something else than the names alone tell: that is meant.
func Absolute(path string) (string, error) {
	abs, err := filepath.Abs(path)
	if err != nil || !slices.Contains(strings.Split(filepath.ToSlash(path), "/"), "..") {
		return abs, err
	}
	meant, err := os.Stat(path)
	if err != nil {
		return abs, nil
	}
	if found, err := os.Stat(abs); err == nil && os.SameFile(found, meant) {
		return abs, nil
	}
	real, err := filepath.EvalSymlinks(path)
	if err != nil || filepath.IsAbs(real) {
		return real, err
	}
	here, err := os.Getwd()
	if err == nil {
		here, err = filepath.EvalSymlinks(here)
	}
	return filepath.Join(here, real), err
}
