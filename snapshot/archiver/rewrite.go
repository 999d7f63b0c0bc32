package archiver

import (
	"cmp"
	"context"
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file stores the folders that a merger has edited, and corrects the counts of the pass.

// rewritten is an entry of a folder in the result.
type rewritten struct {
	node   *snapshot.Node // nil if there is none
	number loggedNumber
	logged spooled // of a folder
	recent bool
}

// entryAt describes the node that a cursor has come to, which may be nil.
func (c *logCursor) entryAt(n *snapshot.Node) (e rewritten) {
	if n == nil {
		return e
	}
	if n.Type == snapshot.Dir {
		e.logged = c.subfolder()
	}
	e.node, e.number, e.recent = n, c.number(), c.wasRecent(string(n.Name))
	return e
}

// rewrite stores an edited folder. Src is the nearest given path, or a folder on the way to one.
func (r *archiving) rewrite(ctx context.Context, f *folderPair, src *sources) (result rewritten, err error) {
	record, node := r.describePair(f)
	if isInside := f.entry != nil && f.entry.in.fallsBack; f.fallsBack && !isInside {
		r.repeatGapsIn(f.path)
	}
	writer := snapshot.NewDirWriter(r.sink)
	writer.OnStore(func(object []byte) { record.Parts = append(record.Parts, r.log.spool.add(object)) })
	f.eachName(func(name string, earlier, later *snapshot.Node) {
		if err != nil {
			return
		}
		e := f.later.entryAt(later)
		if d := f.find(name); d != nil {
			e, err = r.rewriteEntry(ctx, d, earlier, later, cmp.Or(src.under(name), src))
			node.Mixed = node.Mixed || d.changesEntry(earlier, later)
		}
		if err == nil && e.node != nil {
			record.add(e)
			err = writer.Add(ctx, e.node)
		}
	})
	if err == nil {
		node.Tree, err = writer.Close(ctx)
	}
	return rewritten{node: &node, logged: r.log.add(record)}, err
}

// describePair returns the record and the node of a folder, without its entries. The marks are those of the later pass,
// since they compare with the moment of that.
func (r *archiving) describePair(f *folderPair) (record loggedFolder, node snapshot.Node) {
	from, rested := f.later, r.hasRested(f.later)
	if f.fallsBack && f.earlier != nil {
		from, rested = f.earlier, r.earlier.hasRested(f.earlier)
	}
	if from.node != nil {
		node = *from.node
		node.Mixed = cmp.Or(f.later, from).node.Mixed
	}
	node.Mixed = node.Mixed || r.drained[f.path]
	return loggedFolder{Rested: rested, Kind: from.folder.Kind}, node
}

// changesEntry reports whether the result has another entry than the later reading. What is inside a folder does not count.
func (d *entryPair) changesEntry(earlier, later *snapshot.Node) bool {
	bothAreFolders := d.earlier.isFolder && d.later.isFolder
	return d.result == earlierReading && !bothAreFolders && !sameNode(earlier, later)
}

// rewriteEntry returns the result of a name.
func (r *archiving) rewriteEntry(ctx context.Context, d *entryPair, earlier, later *snapshot.Node, src *sources) (e rewritten, _ error) {
	f := d.in
	switch d.result {
	case laterReading:
		e = f.later.entryAt(later)
	case earlierReading:
		e = f.earlier.entryAt(earlier)
	}
	if d.sub != nil && d.sub.isEdited {
		sub, err := r.rewrite(ctx, d.sub, src)
		if err != nil {
			return e, err
		}
		if e.node != nil && e.node.Type == snapshot.Dir {
			e.node, e.logged = sub.node, sub.logged
		}
	}
	if e.node == later {
		return e, nil
	}
	if later != nil {
		r.discarded[filesys.StampsOfNode(later)] = true
	}
	path := f.path + "/" + d.name
	r.recount(ctx, path, later, -1)
	r.recount(ctx, path, e.node, 1)
	if e.node != nil && e.node.Type == snapshot.File {
		src.holds(e.node.Size)
	}
	return e, nil
}

func (f *loggedFolder) add(e rewritten) {
	f.addNumber(e.number)
	if e.node.Type == snapshot.Dir {
		f.Folders = append(f.Folders, e.logged)
	}
	if e.recent {
		f.Recent = append(f.Recent, string(e.node.Name))
	}
}

// recount adds a node, which may be nil, to what the pass reports. If the count is -1, it takes the node out.
func (r *archiving) recount(ctx context.Context, path string, n *snapshot.Node, count int64) {
	if n == nil {
		return
	}
	switch n.Type {
	case snapshot.File:
		r.files.Add(count)
		r.count.Files.Add(count)
		r.bytes.Add(count * n.Size)
	case snapshot.Dir:
		r.dirs.Add(count)
		r.count.Dirs.Add(count)
	default:
		r.others.Add(count)
		r.count.Others.Add(count)
	}
	if compare := r.options.Compare; compare != nil {
		r.changes.add(n.Type, r.changeOf(ctx, &slot{node: *n, old: compare.findPath(ctx, path)}), count)
	}
	note := (*leftMounts).add
	if count < 0 {
		note = (*leftMounts).remove
	}
	if n.Mixed {
		note(&r.notes.mixed, path)
	}
	switch {
	case !n.Changed:
	case n.Type == snapshot.Dir:
		note(&r.notes.torn, path)
	case count > 0:
		r.countChanged(path, r.earlier.notes.whyChanged(path))
	default:
		r.changed.Add(-1)
		r.notes.changed = slices.DeleteFunc(r.notes.changed, func(f snapshot.Failure) bool { return f.Path == path })
	}
}
