package servers

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// processIn returns the folder in /proc of a program that works in dir. A system without /proc does not tell, so the
// program counts as running, and the folder is empty.
func processIn(dir string, programs ...string) (process string, running bool) {
	all, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, process := range all {
		name, _ := os.ReadFile(process + "/comm") // it may have ended
		if slices.Contains(programs, strings.TrimSpace(string(name))) && sameFile(process+"/cwd", dir) {
			return process, true
		}
	}
	return "", len(all) == 0
}

// hasOpen reports whether one of some programs has a file open. It is false on a system without /proc.
func hasOpen(path string, programs ...string) bool {
	all, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	return slices.ContainsFunc(all, func(process string) bool {
		if program, _ := programOf(process); !slices.Contains(programs, program) {
			return false
		}
		files, _ := filepath.Glob(process + "/fd/*")
		return slices.ContainsFunc(files, func(file string) bool {
			target, _ := os.Readlink(file) // its other files may be on a mount that does not answer
			return filepath.Base(target) == filepath.Base(path) && sameFile(file, path)
		})
	})
}

// socketOf returns the Unix socket of a MySQL server, if this process sees the same one under that path.
func socketOf(process string) string {
	open := map[string]bool{}
	files, _ := filepath.Glob(process + "/fd/*")
	for _, file := range files {
		target, _ := os.Readlink(file)
		open[target] = true
	}
	table, _ := os.ReadFile(process + "/net/unix")
	for line := range strings.Lines(string(table)) {
		const inode, path = 6, 7 // columns
		row := strings.Fields(line)
		if len(row) <= path || !open["socket:["+row[inode]+"]"] {
			continue
		}
		socket := strings.Join(row[path:], " ")
		if filepath.IsAbs(socket) && !strings.Contains(filepath.Base(socket), "mysqlx") && sameFile(socket, process+"/root"+socket) {
			return socket
		}
	}
	return ""
}

func sameFile(a, b string) bool {
	one, err := os.Stat(a)
	other, failed := os.Stat(b)
	return err == nil && failed == nil && os.SameFile(one, other)
}
