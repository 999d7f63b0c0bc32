package archiver

import (
	"path"
	"slices"
	"strings"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // the patterns are valid
		return matches
	})
}

// setsAside reports whether a name in the folder belongs to a server, and is none of its data.
func (d *pendingDir) setsAside(name string, t snapshot.Type) bool {
	if d.set == nil || d.set.server == nil {
		return false
	}
	layout := d.set.server
	switch {
	case d.isAside || matchesAny(layout.Aside(), name):
		return true
	case d != d.set.top:
		return false
	case t == snapshot.Dir:
		return !matchesAny(layout.Folders(), name)
	}
	return !matchesAny(layout.Files(), name)
}

// observe is pendingDir.observe for a file. A server's log only has its folder named as mixed.
func (j *fileJob) observe() timing {
	if !j.isAside {
		return j.dir.observe(j.in.On(), filesys.StampsOfNode(&j.node), j.earlier)
	}
	if j.dir.run.timingOf(j.in.On(), filesys.StampsOfNode(&j.node), j.earlier) != beforePass {
		j.dir.mixed.Store(true)
	}
	return beforePass
}

// disturb is pendingDir.disturb for a file.
func (j *fileJob) disturb() {
	if j.isAside {
		j.dir.mixed.Store(true)
		return
	}
	j.dir.disturb()
}

// isFirebird reports whether a file has the name of a Firebird database, which is one file without journals.
func isFirebird(name string) bool { return strings.EqualFold(path.Ext(name), ".fdb") }
