package restorer

import (
	"context"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/treepath"
)

// treeCursor finds paths in one tree. If they come in the order of a walk, it reads each folder once.
type treeCursor struct {
	src     snapshot.Source
	root    seal.ChunkID
	used    bool
	folders []*folderCursor // on the way to the last path
}

// folderCursor is a place in one folder.
type folderCursor struct {
	tree   seal.ChunkID
	reader *snapshot.DirReader // nil after its end, or after an error
	broken bool                // it cannot be read, and is not tried again
	asked  string
	next   *snapshot.Node // the first node that does not come before asked
}

// find returns the node at a path. It is nil if there is none, or if a folder cannot be read.
func (c *treeCursor) find(ctx context.Context, path string) *snapshot.Node {
	if !c.used { // for a single file, this reads less of a large folder
		c.used = true
		n, _ := snapshot.Find(ctx, c.src, c.root, path)
		return n
	}
	n := &snapshot.Node{Type: snapshot.Dir, Tree: c.root}
	for level, name := range treepath.Split(path) {
		if n == nil || n.Type != snapshot.Dir {
			return nil
		}
		if level == len(c.folders) || !c.folders[level].reaches(n.Tree, name) {
			c.folders = append(c.folders[:level], c.enter(ctx, n.Tree, level))
		}
		n = c.folders[level].seek(ctx, name)
	}
	return n
}

func (c *treeCursor) enter(ctx context.Context, tree seal.ChunkID, level int) *folderCursor {
	reader, err := snapshot.NewDirReader(ctx, c.src, tree, level)
	if err != nil {
		return &folderCursor{tree: tree, broken: true}
	}
	return &folderCursor{tree: tree, reader: reader}
}

// reaches reports whether seek can answer for a name in a folder.
func (f *folderCursor) reaches(tree seal.ChunkID, name string) bool {
	if f.tree != tree {
		return false
	}
	return f.broken || f.asked <= name
}

func (f *folderCursor) seek(ctx context.Context, name string) *snapshot.Node {
	f.asked = name
	for f.reader != nil && f.isBefore(name) {
		n, err := f.reader.Read(ctx)
		if err != nil {
			f.reader, f.next = nil, nil
			f.broken = !snapshot.IsEnd(err)
			break
		}
		f.next = n
	}
	if f.next == nil || string(f.next.Name) != name {
		return nil
	}
	return f.next
}

func (f *folderCursor) isBefore(name string) bool { return f.next == nil || string(f.next.Name) < name }
