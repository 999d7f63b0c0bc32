package memory

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"holdfast/internal/system/mounts"
)

// noLimit is below the number with which cgroups of version 1 say that there is none.
const noLimit = 1 << 62

// group is the folder of a cgroup with the memory controller. The zero value is none, as on other systems than Linux.
type group struct {
	dir   string
	mount string // the folder of the highest ancestor that can be seen
}

// ownGroup finds this process's cgroup in the file system at root. Where both versions are mounted, the first has the controller.
func ownGroup(root string) group {
	var v1, v2 string
	for line := range strings.Lines(readText(root, "proc/self/cgroup")) {
		switch f := strings.SplitN(strings.TrimSuffix(line, "\n"), ":", 3); {
		case len(f) < 3:
		case f[1] == "":
			v2 = f[2]
		case slices.Contains(strings.Split(f[1], ","), "memory"):
			v1 = f[2]
		}
	}
	var found group
	for _, m := range mounts.Parse(readText(root, "proc/self/mountinfo")) { // a later mount hides an earlier one
		mount := filepath.Join(root, m.Mountpoint)
		if v1 != "" && m.FSType == "cgroup" && slices.Contains(strings.Split(m.VFSOptions, ","), "memory") {
			found = found.orBelow(mount, m.Root, v1)
		} else if v1 == "" && m.FSType == "cgroup2" {
			found = found.orBelow(mount, m.Root, v2)
		}
	}
	return found
}

// orBelow returns the cgroup at path if a mount that shows the cgroup shown has it, and otherwise g.
func (g group) orBelow(mount, shown, path string) group {
	below, err := filepath.Rel(shown, path)
	if err != nil || !filepath.IsLocal(below) || strings.HasPrefix(path, "/..") {
		return g
	}
	return group{dir: filepath.Join(mount, below), mount: mount}
}

// limit returns the tightest limit of the cgroup and its ancestors, or 0. Above memory.high the kernel kills
// no process, but it all but stops them.
func (g group) limit() (least int64) {
	if g.dir == "" {
		return 0
	}
	least = counter(readText(g.dir, "memory.stat"), "hierarchical_memory_limit") // includes ancestors that cannot be seen
	for dir := g.dir; ; dir = filepath.Dir(dir) {
		for _, name := range []string{"memory.max", "memory.high", "memory.limit_in_bytes"} {
			n, _ := strconv.ParseInt(strings.TrimSpace(readText(dir, name)), 10, 64) // "max" is 0
			least = tightest(least, n)
		}
		if len(dir) <= len(g.mount) {
			break
		}
	}
	if least >= noLimit {
		return 0
	}
	return least
}

// kills returns how many of the cgroup's processes the kernel has killed for memory, or -1 if that is unknown.
func (g group) kills() int64 {
	if g.dir == "" {
		return -1
	}
	return counter(readText(g.dir, "memory.events")+readText(g.dir, "memory.oom_control"), "oom_kill")
}

// counter finds a number in lines of names and numbers. It is -1 if there is none.
func counter(text, name string) int64 {
	for line := range strings.Lines(text) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			if n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64); err == nil {
				return n
			}
		}
	}
	return -1
}

// readText returns nothing for a file that cannot be read.
func readText(dir, name string) string {
	p, _ := os.ReadFile(filepath.Join(dir, name))
	return string(p)
}
