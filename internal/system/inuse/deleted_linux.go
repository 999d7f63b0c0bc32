package inuse

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/system/mounts"
)

// addDeleted notes the deleted files of the process in a folder of /proc, under the paths that they had in a view.
func (all processes) addDeleted(dir string, program Program, open []os.DirEntry, here mounts.View) {
	found := map[string]deletedFile{}
	product, _ := productOf(program.Name)
	folder := deletedFile{Program: program, server: product.Name}
	working, isGone := pathOf(dir + "/cwd")
	if product.Name == PostgreSQL && isGone {
		found[working] = folder
	}
	for _, fd := range open {
		handle := dir + "/fd/" + fd.Name()
		path, isDeleted := pathOf(handle)
		if !isDeleted || strings.HasPrefix(path, "/memfd:") {
			continue
		}
		if found[path].server == "" { // a server may have its data folder open too
			found[path] = deletedFile{Program: program, handle: handle}
		}
		if filepath.Base(path) == product.Marker {
			found[filepath.Dir(path)] = folder
		}
		if product.Name == PostgreSQL && isOfCluster(path, working) && !isRegular(dir+"/cwd/"+product.Marker) {
			found[working] = folder
		}
	}
	if len(found) == 0 {
		return
	}
	there := mounts.ViewOf(program.PID)
	for path, file := range found {
		for _, at := range there.PathsIn(here, path) {
			if other, isNamed := all.deleted[at]; !isNamed || program.PID < other.PID { // the main process came first
				all.deleted[at] = file
			}
		}
	}
}

// pathOf returns the path that a link in /proc stands for, as its process sees it.
func pathOf(link string) (path string, isDeleted bool) {
	path, _ = os.Readlink(link) // the process may have ended, or be another user's
	return strings.CutSuffix(path, " (deleted)")
}

// isOfCluster reports whether a file belongs to the PostgreSQL server that works in a folder.
func isOfCluster(path, data string) bool {
	return slices.ContainsFunc([]string{"/base/", "/global/", "/pg_wal/"}, func(part string) bool { return strings.HasPrefix(path, data+part) })
}
