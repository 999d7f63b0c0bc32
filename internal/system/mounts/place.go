package mounts

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// View is the mounts that one process sees. It touches no disk, and is empty on other systems than Linux.
type View struct{ mounts table }

// OwnView returns the view of this process.
func OwnView() View { return View{readTable()} }

// ViewOf returns the view of another process, which may be in a container.
func ViewOf(pid int) View {
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/mountinfo") // it may have ended
	return View{parseTable(string(text))}
}

// PathsIn returns the paths that another view has for an absolute path of this one. The file need not exist.
// A path whose mount is unknown stays as it is.
func (v View) PathsIn(other View, path string) (paths []string) {
	from := v.mounts.holding(path)
	below, err := filepath.Rel(from.point, path)
	if err != nil || len(other.mounts) == 0 {
		return []string{path}
	}
	inFileSystem := filepath.Join(strings.TrimSuffix(from.root, "//deleted"), below)
	for _, m := range other.mounts {
		if m.number != from.number {
			continue
		}
		rel, err := filepath.Rel(m.root, inFileSystem)
		if at := filepath.Join(m.point, rel); err == nil && filepath.IsLocal(rel) && other.mounts.holding(at).id == m.id {
			paths = append(paths, at)
		}
	}
	return paths
}

// PointOf returns the mount point at or above an absolute path without links, or "".
func (v View) PointOf(path string) string { return v.mounts.holding(path).point }
