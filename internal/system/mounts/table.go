package mounts

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// mount is a line of Linux's table of mounts, which proc_pid_mountinfo(5) describes.
type mount struct {
	id, parent int
	number     string // MAJOR:MINOR, the same for all mounts of one file system
	root       string // the folder of the file system that is mounted
	point      string
	kind       string
	source     string
	options    string // of the file system
}

// option returns the value of one of the file system's options, or "".
func (m mount) option(name string) string {
	for option := range strings.SplitSeq(m.options, ",") {
		if value, found := strings.CutPrefix(option, name+"="); found {
			return unescape(value)
		}
	}
	return ""
}

// table is all mounts. It is empty on other systems.
type table []mount

// readTable touches no disk, so it also returns while one hangs.
func readTable() table {
	text, _ := os.ReadFile("/proc/self/mountinfo")
	return parseTable(string(text))
}

func parseTable(text string) (t table) {
	for _, m := range Parse(text) {
		t = append(t, mount{
			id: m.ID, parent: m.Parent, number: fmt.Sprintf("%d:%d", m.Major, m.Minor), root: m.Root, point: m.Mountpoint,
			kind: m.FSType, source: m.Source, options: m.VFSOptions,
		})
	}
	return t
}

// holding returns the mount that holds an absolute path without links, or the zero mount. It descends as the kernel
// does, so a mount that another one hides does not count.
func (t table) holding(path string) (found mount) {
	onTheWay := slices.DeleteFunc(slices.Clone(t), func(m mount) bool {
		rel, err := filepath.Rel(m.point, path)
		return err != nil || !filepath.IsLocal(rel)
	})
	slices.SortStableFunc(onTheWay, func(a, b mount) int { return len(a.point) - len(b.point) })
	isTop := func(m mount) bool {
		return !slices.ContainsFunc(onTheWay, func(other mount) bool { return other.id == m.parent && other.id != m.id })
	}
	for at := slices.IndexFunc(onTheWay, isTop); at >= 0; {
		found = onTheWay[at]
		onTheWay = slices.Delete(onTheWay, at, at+1)
		at = slices.IndexFunc(onTheWay, func(m mount) bool { return m.parent == found.id })
	}
	return found
}

func mountOf(path string) mount { return readTable().holding(path) }

// IsVolatile reports whether a path lies in memory, or in a container's own layer. It knows that only on Linux.
func IsVolatile(path string) bool {
	m := mountOf(path)
	return m.isMemory() || m.kind == "overlay"
}

func (m mount) isMemory() bool { return m.kind == "tmpfs" || m.kind == "ramfs" }

// MountedAt names the file system that is mounted at or above an absolute path. It touches no disk, follows no link,
// and returns "" on other systems than Linux.
func MountedAt(path string) string { return mountOf(path).number }

// SpaceOf returns the same text for all folders that draw on the same free space, as subvolumes and datasets do.
func SpaceOf(dir string) string {
	if plain, err := resolve(dir); err == nil {
		dir = plain
	}
	switch m := mountOf(dir); {
	case m.kind == "zfs":
		return m.pool()
	case m.number != "":
		return m.number
	}
	return fileSystemOf(dir)
}

func (m mount) pool() string {
	name, _, _ := strings.Cut(m.source, "/")
	return "zfs " + name
}

// PointsBelow returns the mount points below an absolute path without links, sorted, and without those that another mount
// hides. It touches no disk, and finds none on other systems than Linux.
func PointsBelow(dir string) (points []string) {
	t := readTable()
	for _, m := range t {
		rel, err := filepath.Rel(dir, m.point)
		if err == nil && rel != "." && filepath.IsLocal(rel) && t.holding(m.point).id == m.id {
			points = append(points, m.point)
		}
	}
	slices.Sort(points)
	return points
}

// TypeOf returns the type of the file system of the mount with an ID, or "". It touches no disk.
func TypeOf(id uint64) string {
	for _, m := range readTable() {
		if uint64(m.id) == id {
			return m.kind
		}
	}
	return ""
}
