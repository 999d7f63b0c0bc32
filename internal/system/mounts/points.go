package mounts

import (
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// Points returns all mount points that are known.
func Points() []string { return points(func(string, string) bool { return true }) }

// LocalPoints is Points without Linux's network shares, which can hang, and without its own trees such as /proc.
func LocalPoints() []string {
	return points(func(source, kind string) bool {
		return strings.HasPrefix(source, "/dev/") || slices.Contains([]string{"zfs", "tmpfs", "overlay", "virtiofs"}, kind)
	})
}

func points(take func(source, kind string) bool) (all []string) {
	switch runtime.GOOS {
	case "windows":
		for letter := 'C'; letter <= 'Z'; letter++ {
			all = append(all, string(letter)+`:\`)
		}
	case "darwin":
		all, _ = filepath.Glob("/Volumes/*") // the pattern is valid
	default:
		for _, m := range readTable() {
			if take(m.source, m.kind) {
				all = append(all, m.point)
			}
		}
	}
	return all
}
