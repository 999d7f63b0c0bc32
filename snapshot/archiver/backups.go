package archiver

import (
	"path"
	"path/filepath"
	"strings"

	"holdfast/snapshot"
	"holdfast/store/backupdir"
)

// This file holds the rule for folders of backups in a source. If a backup took those that this machine writes to,
// they would contain themselves or each other, and grow without end.

// leavesOutBackups applies that rule to something that was not given by name.
//
// SPEC: A backup leaves out holdfast's own entries in the folders that this machine writes to, and names those folders in one line.
func (r *archiving) leavesOutBackups(v *visit, t snapshot.Type) bool {
	if t == snapshot.Dir && backupdir.MayBeDedicated(v.name) && r.isDedicated(v) {
		r.notes.backups.addOnce(v.path())
		return true
	}
	if !backupdir.MayOwn(v.name) {
		return false
	}
	machine, dir := r.machine(), v.in.Path()
	if !v.in.Ask(v.name, func(name string) bool { return backupdir.Of(dir).Owns(name) }) {
		return false
	}
	// SPEC: No backup into a store takes that store's files.
	receives := v.in.Ask(v.name, func(string) bool { return machine.Receives(dir) })
	if !receives && !v.in.Ask(v.name, func(name string) bool { return machine.Writes(dir).Owns(name) }) {
		return false
	}
	folder := path.Dir(v.path())
	if !receives && r.isNamed(v, folder, dir) {
		r.notes.namedBackups.addOnce(folder)
		return false
	}
	r.notes.backups.addOnce(folder)
	return true
}

// isDedicated reports whether the rule would leave nothing of a folder that holdfast has made.
func (r *archiving) isDedicated(v *visit) bool {
	machine, dir := r.machine(), filepath.Join(v.in.Path(), v.name)
	isNamed := r.isNamed(v, v.path(), dir)
	return v.in.Ask(v.name, func(string) bool {
		isLeftOut := machine.Receives(dir)
		if !isLeftOut && !isNamed {
			isLeftOut = machine.Writes(dir) != 0
		}
		return isLeftOut && backupdir.IsDedicated(dir)
	})
}

// isNamed reports whether a folder of backups is a source. It has the path at in the snapshot, and dir on the disk.
func (r *archiving) isNamed(v *visit, at, dir string) bool {
	if r.isGiven(at) {
		return true
	}
	return r.isGiven(path.Dir(at)) && v.in.Ask(v.name, func(string) bool { return backupdir.GoesByParent(dir) })
}

func (r *archiving) machine() backupdir.Machine {
	return backupdir.Machine{Network: r.options.Network, Home: r.options.Home, Node: r.options.Node}
}

// isGiven reports whether a path of the snapshot was given by name.
func (r *archiving) isGiven(at string) bool {
	s := r.given
	for name := range strings.FieldsFuncSeq(at, func(c rune) bool { return c == '/' }) {
		if s = s.children[name]; s == nil {
			return false
		}
	}
	return s.given
}
