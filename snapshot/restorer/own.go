package restorer

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"holdfast/snapshot"
)

// errOwn says that a directory of the target is one of Options.Own.
var errOwn = errors.New("holdfast's own folder")

// existing describes those of the folders that are there, links followed.
func existing(paths []string) (out []fs.FileInfo) {
	for _, p := range paths {
		if real, err := filepath.EvalSymlinks(p); err == nil {
			p = real
		}
		if info, err := os.Stat(p); err == nil {
			out = append(out, info)
		}
	}
	return out
}

// isOwn reports whether a directory is one of Options.Own, by whatever way it was reached.
func (r *restoring) isOwn(info fs.FileInfo) bool { return isOneOf(r.own, info) }

// isOneOf compares names too, since some shares repeat inode numbers.
func isOneOf(folders []fs.FileInfo, info fs.FileInfo) bool {
	return slices.ContainsFunc(folders, func(own fs.FileInfo) bool {
		return foldName(own.Name()) == foldName(info.Name()) && os.SameFile(own, info)
	})
}

// keepOwn notes that such a directory stays as it is.
func (r *restoring) keepOwn(path string) {
	r.report.Tell(snapshot.Event{Path: path, Type: snapshot.Dir, Action: snapshot.Unchanged, Kept: true})
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sum.Own = append(r.sum.Own, path)
}
