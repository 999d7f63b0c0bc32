package restorer

import (
	"context"
	"slices"
	"strings"

	"holdfast/snapshot"
	"holdfast/store/backupdir"
)

// difference is how holdfast's own entries in a directory of the target differ from the snapshot's.
type difference struct {
	foreign bool            // they have something that no restore of this snapshot has written
	lacking map[string]bool // the entries in which something that is to be restored is absent, or differs
	unread  bool            // the comparison has failed; foreign is then true
}

// compareOwn compares the directory with the snapshot's. It writes nothing.
func (d *place) compareOwn(ctx context.Context) difference {
	failed := difference{foreign: true, unread: true}
	reader, err := d.openNodes(ctx)
	if err != nil {
		return failed
	}
	found := difference{lacking: map[string]bool{}}
	isStored := make([]bool, len(d.before.names))
	for {
		n, err := reader.Read(ctx)
		if snapshot.IsEnd(err) {
			break
		}
		if err != nil {
			return failed
		}
		name := string(n.Name)
		if !d.owns(name) {
			continue
		}
		foreign, lacks := false, d.run.selects(d.rel+"/"+name)
		if i, isThere := slices.BinarySearch(d.before.names, name); isThere {
			isStored[i] = true
			foreign, lacks = d.compareEntry(ctx, n)
		} else if n.Type == snapshot.Dir {
			lacks = d.run.descends(d.rel + "/" + name)
		}
		found.foreign = found.foreign || foreign
		if lacks {
			found.lacking[name] = true
		}
	}
	for i, name := range d.before.names {
		if !isStored[i] && d.owns(name) && !isOfRestore(name) {
			found.foreign = true
		}
	}
	return found
}

func isOfRestore(name string) bool {
	return isTemp(name) || strings.HasPrefix(name, partPrefix) || strings.HasPrefix(name, ReportPrefix)
}

// openNodes reads what the snapshot has for the directory. For the target of a single file, that is this file.
func (d *place) openNodes(ctx context.Context) (*snapshot.DirReader, error) {
	n := &d.node
	if d == d.run.top {
		n = d.run.wanted
	}
	if n.Type != snapshot.Dir {
		return snapshot.DirReaderOf([]snapshot.Node{*n}), nil
	}
	return snapshot.NewDirReader(ctx, d.run.src, n.Tree, strings.Count(d.rel, "/"))
}

// compareEntry compares a node with the entry of its name.
func (d *place) compareEntry(ctx context.Context, n *snapshot.Node) (foreign, lacks bool) {
	name := string(n.Name)
	rel := d.rel + "/" + name
	info, err := d.folder.Lstat(name)
	switch {
	case err != nil:
		return true, true
	case n.Type == snapshot.File && isIncomplete(info):
		return false, d.run.selects(rel)
	case !d.looksSame(name, n, info):
		return true, d.run.selects(rel) || n.Type == snapshot.Dir
	case n.Type != snapshot.Dir:
		differs := d.hasOtherContent(ctx, n)
		return differs, differs
	}
	f, err := d.folder.Sub(name, info)
	if err != nil {
		return true, true
	}
	defer f.Release()
	names, err := f.Names()
	if err != nil {
		return true, true
	}
	inner := place{run: d.run, rel: rel, node: *n, folder: f, disk: d.disk, before: &listing{names: names}, backups: heldBackups{kind: backupdir.Inside}}
	below := inner.compareOwn(ctx)
	return below.foreign, below.unread || len(below.lacking) > 0
}

// hasOtherContent reads a requested file if the options do not trust its size and time.
func (d *place) hasOtherContent(ctx context.Context, n *snapshot.Node) bool {
	r, name := d.run, string(n.Name)
	distrusts := !r.options.NoVerify || r.options.Overwrite == Always
	isRequested := n.Type == snapshot.File && r.selects(d.rel+"/"+name)
	if !distrusts || !isRequested || r.options.Check == nil {
		return false
	}
	same, _ := r.readsAs(ctx, r.src, d.folder, name, n) // in doubt it differs
	return !same
}
