package restorer

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/fileset"
	"holdfast/snapshot/filesys"
	"holdfast/store/backupdir"
)

// This file holds the rule for a folder whose files must fit together; see fileSet. Files of two states damage it, so
// the default decides about the whole folder before it writes there.
//
// SPEC: The folder of a database server or of a repository is one unit: if one of its files is kept, nothing in it is replaced or added.

// restoredSet is what the walk has decided about such a folder of the target.
type restoredSet struct {
	keptAt string          // its path on the disk, if it stays as it is
	same   map[string]bool // by rel: the files that have the snapshot's content, and need not be read again

	path      string    // in the snapshot
	visited   time.Time // see sought
	mayRemove bool      // the snapshot tells deleted files from those that it has left out
	changes   bool      // the restore would write or remove something
	begun     bool      // an early pass has updated it, and a program may be using it by now
	surplus   []surplus // what the snapshot lacks
	other     string    // by rel: the first file of those that may not go
}

// inKeptSet reports whether nothing may be written in the directory.
func (d *place) inKeptSet() bool { return d.set != nil && d.set.keptAt != "" }

// judgeSet decides about a directory that was there, if it is the top of a set. Only the walk calls it.
func (d *place) judgeSet(ctx context.Context) {
	r := d.run
	isWhole := r.options.Overwrite == IfOutdated || r.options.WholeSets
	isOpen := d.set == nil && isWhole && !r.options.Delete
	if !isOpen || d.folder == nil || len(d.before.names) == 0 || !d.beginsSet(ctx) {
		return
	}
	n := &d.node
	if d == r.top {
		n = r.wanted
	}
	set := &restoredSet{same: map[string]bool{}, path: d.path(), visited: d.visited(), mayRemove: r.mayRemove(ctx)}
	d.set = set
	top := d.probe(d.folder, d.rel, d.at, n, d.was)
	top.way = d.way
	switch {
	case top.keepsAny(ctx):
		set.keptAt = filepath.Join(r.options.Target, d.at)
	case set.begun || !set.changes:
	case set.other != "":
		set.keptAt = filepath.Join(r.options.Target, d.at)
		other := spot{name: strings.TrimPrefix(set.other, d.rel+"/")}
		r.spare(&restoreJob{dir: d, node: snapshot.Node{Type: snapshot.File}, rel: set.other, spot: other})
	default:
		r.surplus = append(r.surplus, set.surplus...)
	}
}

// beginsSet reports whether the directory has one name of a set, and the snapshot supplies the others that it lacks.
// The target also stands for a set in which it lies.
func (d *place) beginsSet(ctx context.Context) bool {
	isThere := func(name string) bool {
		_, found := slices.BinarySearch(d.before.names, name)
		return found
	}
	for _, known := range fileset.All {
		lacking := slices.DeleteFunc(slices.Clone(known.Names()), isThere)
		if known.Kind().HoldsOwnFiles() && len(lacking) < len(known.Names()) && d.storesAll(ctx, lacking) {
			return true
		}
	}
	return d == d.run.top && liesInSet(d.run.options.Target)
}

// storesAll reports whether the snapshot's directory has all of some names.
func (d *place) storesAll(ctx context.Context, names []string) bool {
	reader, err := d.openNodes(ctx)
	for err == nil && len(names) > 0 {
		var n *snapshot.Node
		if n, err = reader.Read(ctx); err == nil {
			names = slices.DeleteFunc(names, func(name string) bool { return name == string(n.Name) })
		}
	}
	return len(names) == 0
}

// liesInSet reports whether a folder above a path on the disk has the names of a set.
func liesInSet(path string) bool {
	dir, err := filepath.Abs(path)
	lacks := func(name string) bool {
		_, err := os.Lstat(filepath.Join(dir, name))
		return err != nil
	}
	for err == nil && filepath.Dir(dir) != dir {
		dir = filepath.Dir(dir)
		for _, known := range fileset.All {
			if known.Kind().HoldsOwnFiles() && !slices.ContainsFunc(known.Names(), lacks) {
				return true
			}
		}
	}
	return false
}

// probe returns a place in the same set, in which things are only judged.
func (d *place) probe(f *filesys.Folder, rel, at string, n *snapshot.Node, was fs.FileInfo) *place {
	p := &place{run: d.run, rel: rel, at: at, node: *n, folder: f, disk: d.disk, set: d.set, found: true, was: was}
	p.shared = d.run.sharedIn(p.path())
	return p
}

// keepsAny reports whether the restore would keep something in the directory that differs. In doubt it would.
func (d *place) keepsAny(ctx context.Context) bool {
	reader, err := snapshot.NewDirReader(ctx, d.run.src, d.node.Tree, strings.Count(d.rel, "/"))
	if err != nil {
		return true
	}
	names, err := d.folder.Again()
	if err != nil {
		return true
	}
	d.before = &listing{names: names.Names(), claimed: make([]bool, len(names))}
	d.backups.kind = backupdir.OfListed(d.folder.Path(), d.before.names)
	for {
		n, err := reader.Read(ctx)
		if snapshot.IsEnd(err) {
			d.surveySurplus(ctx)
			return false
		}
		if err != nil {
			return true
		}
		d.claimPlacesOf(string(n.Name))
		switch {
		case n.Type == snapshot.Dir && d.keepsInFolder(ctx, n):
			return true
		case n.Type != snapshot.Dir && d.keepsFile(ctx, n, journalsAhead(ctx, reader, n)):
			return true
		}
	}
}

// claimPlacesOf claims every entry that may stand for a name of the snapshot.
func (d *place) claimPlacesOf(name string) {
	d.filled = true
	d.before.claim(otherName(name))
	if isThere, _ := d.before.claim(name); !isThere && !d.folder.Lacks(name) { // the disk lists it under another spelling
		d.before.alias(name)
	}
}

func (d *place) keepsInFolder(ctx context.Context, n *snapshot.Node) bool {
	name := string(n.Name)
	info, err := d.folder.Lstat(name)
	switch {
	case !d.run.descends(d.rel + "/" + name):
		return false
	case filesys.IsGone(err):
		d.set.changes = true
		return false
	case err != nil:
		return true
	case !info.IsDir():
		d.set.changes = true
		return !d.placed(name, info) && !d.givesWayToFolder(ctx, name, d.path()+"/"+name, info)
	}
	f, err := d.folder.Sub(name, info)
	if err != nil {
		return true
	}
	defer f.Release()
	inner := d.probe(f, d.rel+"/"+name, d.at+"/"+name, n, info)
	inner.way = !d.run.selects(inner.rel)
	isOtherDisk := filesys.FillSystem(new(snapshot.Node), info).Dev() != filesys.FillSystem(new(snapshot.Node), d.was).Dev()
	isBelowMount := d.mounted || d.folder.MountedAt(name, isOtherDisk)
	inner.mounted = isBelowMount && !d.run.scope.Given()[inner.path()]
	return inner.keepsAny(ctx)
}

func (d *place) keepsFile(ctx context.Context, n *snapshot.Node, journals []snapshot.Node) bool {
	r, name := d.run, string(n.Name)
	j := restoreJob{dir: d, node: *n, rel: d.rel + "/" + name, spot: spot{name: name, found: true}}
	info, err := d.folder.Lstat(name)
	if !r.selects(j.rel) || d.inUnit[name] {
		return false
	}
	if filesys.IsGone(err) {
		d.set.changes = true
		return false
	}
	if r.options.Early != nil {
		if item, isDone := r.options.Early.find(j.at(), r.options.Turn); isDone {
			d.set.begun = d.set.begun || item.left == 0
			return item.left == toSpare
		}
	}
	if err != nil || j.gather(journals) != nil {
		return true
	}
	if d.placed(name, info) {
		j.placed = info
	}
	if info, err = r.asUnit(ctx, &j, info); err != nil {
		return true
	}
	v, err := r.judgeFound(ctx, &j, info)
	d.set.same[j.rel] = v == toKeep && err == nil
	d.set.changes = d.set.changes || v == toWrite
	return v == toSpare || err != nil
}

// withinSet returns what becomes of a job once its set is considered.
func (j *restoreJob) withinSet(v verdict) verdict {
	if !j.dir.inKeptSet() {
		return v
	}
	if j.unit != nil {
		j.unit.verified = false // no journal is added
	}
	switch v {
	case toWrite:
		return toSpare
	case toKeep:
		return toLeave
	default:
		return v
	}
}
