package keyfile

import (
	"io/fs"
	"path/filepath"
	"runtime"
	"strings"

	"holdfast/internal/system/linkguard"
)

// Tighten takes all rights from the group and from others, for a file, or for a folder and what lies at most depth
// levels below it. It follows no link, and passes over what is missing or what this user cannot change.
// It returns the files that every user of the machine could read, as far as their own mode says.
func Tighten(path string, depth int) (public []string) {
	if runtime.GOOS == "windows" {
		return nil
	}
	path = filepath.Clean(path)
	_ = filepath.WalkDir(path, func(name string, e fs.DirEntry, failed error) error { // the reader of a key refuses one that stays open
		if failed == nil && tightenOne(name, e) {
			public = append(public, name)
		}
		if failed == nil && e.IsDir() && strings.Count(name[len(path):], string(filepath.Separator)) >= depth {
			return fs.SkipDir
		}
		return nil
	})
	return public
}

func tightenOne(name string, e fs.DirEntry) (wasPublic bool) {
	info, err := e.Info()
	if err != nil || info.Mode()&0o077 == 0 {
		return false
	}
	mode := info.Mode()
	if !mode.IsRegular() && !mode.IsDir() {
		return false
	}
	return linkguard.Chmod(name, mode&^0o077) == nil && mode.IsRegular() && mode&0o004 != 0
}
