package past

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/restorer"
)

// Folder is the side of a comparison that is on a disk.
type Folder struct {
	Path    string
	Check   func(kind seal.Kind, id seal.ChunkID, plain []byte) error
	Content bool // read each file of the same size, also if its dates say that it is unchanged
	// Unread is told of each path that cannot be read there. The result lacks it.
	Unread func(path string, err error)
}

// DiffFolder reports the changes from a snapshot to today's files, in the order of names. What the backup would have
// left out is no addition. It writes nothing, and counts no chunks.
func (r Reader) DiffFolder(ctx context.Context, from Side, to Folder, o DiffOptions) (_ Difference, err error) {
	d := folderDiffer{differ: differ{DiffOptions: o}, to: to, scope: from.Snapshot.Info.Scope()}
	r.with(from.Snapshot, func(t *trees) {
		d.trees = t
		d.comparer = restorer.Comparer{Source: t, Check: to.Check, Buffer: new([]byte)}
		err = d.run(ctx, from.Path)
	})
	return d.sum, err
}

type folderDiffer struct {
	differ
	to       Folder
	trees    *trees
	scope    snapshot.Scope
	base     string // the compared path in the snapshot
	comparer restorer.Comparer
}

// onDisk is an entry of a folder. Its node has the metadata that a backup would store, without names and attributes.
type onDisk struct {
	in   *filesys.Folder
	name string
	info fs.FileInfo
	node snapshot.Node
}

func lookAt(in *filesys.Folder, name string) (*onDisk, error) {
	info, err := in.Lstat(name)
	if err != nil {
		return nil, err
	}
	e := &onDisk{in: in, name: name, info: info}
	e.node.Type, _ = snapshot.TypeOf(info.Mode()) // an unknown type equals no node's
	e.node.Mode = snapshot.ModeBits(filesys.ModeOf(info))
	e.node.MTime = snapshot.TimeOf(info.ModTime())
	if e.node.Type == snapshot.File {
		e.node.Size = info.Size()
	}
	if !filesys.FillSystem(&e.node, info).Known() {
		e.node.CTime = in.ChangeTime(name, info)
	}
	return e, nil
}

// lookBehind follows the links in a path, as a backup does in those that it is given.
func lookBehind(path string) (*onDisk, error) {
	plain, err := filepath.EvalSymlinks(path)
	if err != nil {
		return nil, err
	}
	return lookAt(filesys.FolderByPath(filepath.Dir(plain)), filepath.Base(plain))
}

func (d *folderDiffer) run(ctx context.Context, path string) error {
	info := d.trees.snap.Info
	path, err := info.Spell(ctx, d.trees, path)
	if err != nil {
		return fmt.Errorf("snapshot %.8s: %w", d.trees.snap.ID(), err)
	}
	top, err := snapshot.Find(ctx, d.trees, info.Root, path)
	if err != nil {
		return fmt.Errorf("snapshot %.8s: %w", d.trees.snap.ID(), err)
	}
	e, err := lookBehind(d.to.Path)
	if err != nil {
		return err
	}
	if top.Type == snapshot.Dir && e.node.Type == snapshot.Dir {
		d.base = snapshot.SourcePath(path)
		d.folder(ctx, "", d.trees.cursor(top, depth{}), e)
		return nil
	}
	if top.Type == snapshot.Dir {
		return fmt.Errorf("%s is a folder in the snapshot, and %s is none", path, d.to.Path)
	}
	if e.node.Type == snapshot.Dir { // a restore puts a file into it under its own name
		e, err = lookBehind(filepath.Join(d.to.Path, string(top.Name)))
	}
	if err != nil && !filesys.IsGone(err) {
		return err
	}
	d.entry(ctx, "/"+string(top.Name), top, e)
	return nil
}

// folder compares what is below a path. Either side may be no folder, and e may be nil.
func (d *folderDiffer) folder(ctx context.Context, path string, stored *cursor, e *onDisk) {
	var in *filesys.Folder
	today := &cursor{trees: d.trees}
	if e != nil && e.node.Type == snapshot.Dir {
		var err error
		in, err = e.in.Sub(e.name, e.info)
		if err != nil {
			d.to.Unread(path+"/", filesys.Cause(err))
			return
		}
		defer in.Release()
		today.nodes, err = namesIn(in)
		if err != nil {
			d.to.Unread(path+"/", filesys.Cause(err))
			return
		}
	}
	// A marker hides nothing in a folder that the snapshot has: an intruder could have put it there.
	isMarked := in != nil && len(stored.ids) == 0 && slices.ContainsFunc(d.scope.Markers(), in.HasTag)
	if isMarked {
		return
	}
	pairs(ctx, stored, today, path, func(path string, was, named *snapshot.Node) {
		var now *onDisk
		if named != nil {
			var err error
			now, err = d.lookFor(in, string(named.Name), path, was)
			if err != nil && !filesys.IsGone(err) {
				d.to.Unread(path, filesys.Cause(err))
				return
			}
		}
		if was == nil && now == nil {
			return
		}
		d.entry(ctx, path, was, now)
		d.folder(ctx, path, d.trees.cursor(was, stored.below(path)), now)
	})
}

// namesIn returns nodes that have only their names, in order.
func namesIn(in *filesys.Folder) ([]snapshot.Node, error) {
	names, err := in.Names()
	slices.Sort(names)
	nodes := make([]snapshot.Node, len(names))
	for i, name := range names {
		nodes[i].Name = []byte(name)
	}
	return nodes, err
}

// lookFor returns nil for an entry that the backup would have left out.
func (d *folderDiffer) lookFor(in *filesys.Folder, name, path string, was *snapshot.Node) (*onDisk, error) {
	at := d.base + path
	if was == nil && !d.scope.Covers(at) {
		return nil, nil
	}
	e, err := lookAt(in, name)
	switch {
	case err != nil:
		return nil, err
	case was == nil && d.scope.WouldIgnore(at, e.info.IsDir()):
		return nil, nil
	case was == nil, was.Type == snapshot.Symlink:
	case e.node.Type == snapshot.Symlink && d.scope.Names(at):
		return lookBehind(filepath.Join(in.Path(), name))
	}
	return e, nil
}

func (d *folderDiffer) entry(ctx context.Context, path string, was *snapshot.Node, now *onDisk) {
	if now == nil {
		d.report(path, was, nil, likeness{})
		return
	}
	if was == nil || was.Type != now.node.Type {
		d.report(path, was, &now.node, likeness{})
		return
	}
	like, err := d.likenessOf(ctx, path, was, now)
	switch {
	case errors.Is(err, restorer.ErrUnreadable):
		d.to.Unread(path, err)
	case err != nil:
		d.trees.fail(ctx, path, err)
	default:
		d.report(path, was, &now.node, like)
	}
}

func (d *folderDiffer) likenessOf(ctx context.Context, path string, was *snapshot.Node, now *onDisk) (like likeness, err error) {
	// An intruder can set the time of modification, but not the time of change.
	isUntouched := was.CTime != snapshot.Time{} && was.CTime == now.node.CTime && was.MTime == now.node.MTime
	isSameFile := was.Inode == 0 || was.Inode == now.node.Inode
	mayMissWrites := was.Changed || was.Mapped
	like.stamps = isUntouched && isSameFile && was.Size == now.node.Size

	like.content = was.Type == snapshot.File && like.stamps
	if !like.content || mayMissWrites || d.to.Content {
		like.content, err = d.comparer.Same(ctx, now.in, now.name, now.info, was)
	}
	like.metadata = !d.Metadata || d.scope.OnTheWay(d.base+path) || now.hasMetadataOf(was)
	return like, err
}

func (e *onDisk) hasMetadataOf(was *snapshot.Node) bool {
	now := e.node
	now.User, now.Group = was.User, was.Group // the numbers decide
	now.Xattrs, _ = e.in.Xattrs(e.name)       // a backup stores none if it cannot read them
	return sameMetadata(was, &now)
}
