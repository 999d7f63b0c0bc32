package servers

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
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

// openBy returns what the descriptors of a process lead to.
func openBy(process string) map[string]bool {
	open := map[string]bool{}
	files, _ := filepath.Glob(process + "/fd/*")
	for _, file := range files {
		target, _ := os.Readlink(file)
		open[target] = true
	}
	return open
}

// portsOf returns the TCP ports on which a process listens.
func portsOf(process string) (ports []string) {
	const local, state, inode, listening = 1, 3, 9, "0A" // three columns, and a state
	open := openBy(process)
	for _, name := range []string{"/net/tcp", "/net/tcp6"} {
		table, _ := os.ReadFile(process + name) // the process may have ended
		for line := range strings.Lines(string(table)) {
			row := strings.Fields(line)
			if len(row) <= inode || row[state] != listening || !open["socket:["+row[inode]+"]"] {
				continue
			}
			_, hex, _ := strings.Cut(row[local], ":")
			if port, err := strconv.ParseUint(hex, 16, 16); err == nil {
				ports = append(ports, strconv.FormatUint(port, 10))
			}
		}
	}
	return ports
}

// hasOwnNetwork reports whether a process is known to be in another network namespace than this one.
func hasOwnNetwork(process string) bool {
	return process != "" && !sameFile(process+"/ns/net", "/proc/self/ns/net")
}

// isPortOfServer reports whether a database server itself listens on a port of this network, which then leads to no container.
func isPortOfServer(port string) bool {
	all, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	return slices.ContainsFunc(all, func(process string) bool {
		_, isServer := serverOf(process)
		return isServer && !hasOwnNetwork(process) && slices.Contains(portsOf(process), port)
	})
}

// socketOf returns the Unix socket of a MySQL server, by the path that the server has for it.
func socketOf(process string) string {
	open := openBy(process)
	table, _ := os.ReadFile(process + "/net/unix")
	for line := range strings.Lines(string(table)) {
		const inode, path = 6, 7 // columns
		row := strings.Fields(line)
		if len(row) <= path || !open["socket:["+row[inode]+"]"] {
			continue
		}
		socket := strings.Join(row[path:], " ")
		if filepath.IsAbs(socket) && !strings.Contains(filepath.Base(socket), "mysqlx") {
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
