package servers

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/system/inuse"
	"holdfast/vault/jobs"
)

// product is a kind of database server.
type product struct {
	name    string
	servers []string                  // names of programs
	marker  string                    // the name, or the extension, of a file that it has in its data folder while it runs
	in      func(dir string) []Server // nil if setup cannot write its job
}

func products() (all []product) {
	finders := map[string]func(dir string) []Server{inuse.PostgreSQL: postgresIn, inuse.MySQL: mysqlIn}
	for _, p := range inuse.Products() {
		all = append(all, product{p.Name, p.Programs, p.Marker, finders[p.Name]})
	}
	return all
}

func (p product) isMarker(name string) bool {
	return name == p.marker || p.marker[0] == '.' && strings.HasSuffix(name, p.marker)
}

// WithoutJob returns the servers of this machine that no job dumps, apart from those that are known already.
// It finds none on a system without /proc.
func WithoutJob(all []jobs.Job, known []Server) (found []Server) {
	processes, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, process := range processes {
		s, ok := serverOf(process)
		if !ok || s.mayBeIn(all) {
			continue
		}
		isKnown := slices.ContainsFunc(known, func(k Server) bool { return sameFile(k.Dir, process+"/cwd") })
		isNamed := slices.ContainsFunc(found, func(f Server) bool { return f.Product == s.Product && f.Dir == s.Dir })
		if !isKnown && !isNamed {
			found = append(found, s)
		}
	}
	return found
}

// serverOf returns the server whose main process has that folder in /proc. The data folder of another user's server stays
// unknown.
func serverOf(process string) (Server, bool) {
	program, parent := programOf(process)
	for _, p := range products() {
		if !slices.Contains(p.servers, program) {
			continue
		}
		if above, _ := programOf(parent); above == program {
			break
		}
		own, _ := os.Readlink(process + "/cwd")
		if dir, isSeen := pathHere(process, own); p.in != nil && isSeen {
			if found := p.in(dir); len(found) > 0 {
				return found[0], true
			}
		}
		return Server{Product: p.name}, true
	}
	return Server{}, false
}

// programOf returns the name of a process, and its parent's folder in /proc. Both are empty if it has ended.
func programOf(process string) (program, parent string) {
	status, _ := os.ReadFile(process + "/status")
	for line := range strings.Lines(string(status)) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), ":\t"); {
		case key == "Name":
			program = value
		case key == "State" && strings.HasPrefix(value, "Z"):
			return "", ""
		case key == "PPid":
			parent = "/proc/" + value
		}
	}
	return program, parent
}
