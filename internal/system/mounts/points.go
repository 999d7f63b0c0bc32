package mounts

import (
	"os"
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
		table, _ := os.ReadFile("/proc/self/mounts") // without it no mount is known
		for line := range strings.Lines(string(table)) {
			if fields := strings.Fields(line); len(fields) > 2 && take(fields[0], fields[2]) {
				all = append(all, unescape(fields[1]))
			}
		}
	}
	return all
}
