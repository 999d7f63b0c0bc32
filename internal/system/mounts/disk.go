package mounts

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// mount is a line of Linux's table of mounts.
type mount struct{ source, point, kind string }

// mountOf returns the mount that holds a path. It is zero on other systems.
func mountOf(path string) (found mount) {
	table, _ := os.ReadFile("/proc/self/mounts")
	for line := range strings.Lines(string(table)) {
		fields := strings.Fields(line)
		if len(fields) < 3 {
			continue
		}
		m := mount{source: unescape(fields[0]), point: unescape(fields[1]), kind: fields[2]}
		if rel, err := filepath.Rel(m.point, path); err == nil && filepath.IsLocal(rel) && len(m.point) >= len(found.point) {
			found = m
		}
	}
	return found
}

// IsVolatile reports whether a path lies in memory, or in a container's own layer. It knows that only on Linux.
func IsVolatile(path string) bool {
	return slices.Contains([]string{"tmpfs", "ramfs", "overlay"}, mountOf(path).kind)
}

// SameDisk reports whether two folders, which exist and are free of links, fail together. On Linux it sees through
// partitions, subvolumes, LVM and encryption. Elsewhere it compares file systems.
func SameDisk(a, b string) bool {
	ofA := disksOf(mountOf(a))
	shared := slices.ContainsFunc(disksOf(mountOf(b)), func(disk string) bool { return slices.Contains(ofA, disk) })
	return shared || fileSystemOf(a) == fileSystemOf(b)
}

func disksOf(m mount) []string {
	if m.kind == "zfs" {
		pool, _, _ := strings.Cut(m.source, "/")
		return []string{"zfs " + pool}
	}
	if !strings.HasPrefix(m.source, "/dev/") {
		return nil
	}
	device, _ := filepath.EvalSymlinks(m.source) // a container may lack the device's file
	return disksBelow("/sys/class/block", filepath.Base(cmp.Or(device, m.source)))
}

// disksBelow returns the whole disks on which a block device lies.
func disksBelow(devices, name string) (disks []string) {
	dir, err := filepath.EvalSymlinks(filepath.Join(devices, name))
	if err != nil {
		return []string{name}
	}
	if _, err := os.Stat(filepath.Join(dir, "partition")); err == nil {
		return disksBelow(devices, filepath.Base(filepath.Dir(dir)))
	}
	parts, _ := os.ReadDir(filepath.Join(dir, "slaves")) // a plain disk has none
	if len(parts) == 0 {
		return []string{name}
	}
	for _, part := range parts {
		disks = append(disks, disksBelow(devices, part.Name())...)
	}
	return disks
}
