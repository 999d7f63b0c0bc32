package archiver

import (
	"context"
	"path"
	"strings"
	"sync"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/treepath"
)

// Previous finds the files of an earlier snapshot that have not changed since, so
// that they need not be read again. It follows the walk of an Archiver: it holds
// one part of each directory on the way, whatever the size of the snapshot. A
// question out of order is answered too, at the price of reading a directory
// again. It is for one goroutine.
type Previous struct {
	// Ahead, if set, is told of the nodes of a directory, some hundred at a time,
	// before the first question about one of them is answered. They are valid
	// during the call. After ReadBeside, two goroutines may call it at once.
	Ahead func(nodes []snapshot.Node)
	// Partly says that some extended attributes could not be read for the earlier snapshot: they
	// are read again, of all files.
	Partly bool

	src   snapshot.Source
	root  seal.ChunkID
	read  snapshot.Span
	stack []previousDir // from the root to the last question's directory
	err   error

	entered string // the path of the innermost directory, with a slash at its end; empty if findPath has not entered it

	beside *sync.WaitGroup // see ReadBeside
	next   *nextDir        // may be nil
}

// previousDir is a directory of the earlier snapshot, read up to some name.
type previousDir struct {
	name   string // its own; empty for the root
	tree   seal.ChunkID
	reader *snapshot.DirReader // nil: the earlier snapshot has no such directory
	node   *snapshot.Node      // the one read last, nil before the first and after the last
	asked  string              // the name sought last; no node lies between it and node
	count  int                 // of the nodes read
}

// NewPrevious follows the tree of an earlier snapshot, the files of which were read in a span
// of time: its Snapshot.Span.
func NewPrevious(src snapshot.Source, root seal.ChunkID, read snapshot.Span) *Previous {
	return &Previous{src: src, root: root, read: read}
}

// NoPrevious stands for the empty tree before a first backup.
func NoPrevious() *Previous { return &Previous{stack: []previousDir{{}}} }

// Err returns the first error of the source, if any. What could not be looked up
// counts as changed.
func (p *Previous) Err() error { return p.err }

// Unchanged is an Options.Unchanged: a file of the same path, inode, size, mtime
// and ctime has the same content, if it had these times for long enough when it was read.
func (p *Previous) Unchanged(ctx context.Context, path string, n *snapshot.Node) (*snapshot.Node, bool) {
	old := p.findPath(ctx, path)
	if old == nil || !sameSince(n, old, p.read) {
		return nil, false
	}
	if p.Partly {
		again := *old
		again.CTime = snapshot.Time{} // as if it were not known that no attribute was set since
		return &again, true
	}
	return old, true
}

// findPath is find. Nearly every question is about the same directory as the one before.
func (p *Previous) findPath(ctx context.Context, at string) *snapshot.Node {
	dir, name := path.Split(at)
	if name == "" {
		return p.find(ctx, treepath.Split(at))
	}
	if dir == "" || dir != p.entered {
		elements := treepath.Split(at)
		p.enter(ctx, elements[:len(elements)-1])
		p.entered = dir
	}
	return p.seek(ctx, name)
}

// find returns the node at a path, or nil.
func (p *Previous) find(ctx context.Context, elements []string) *snapshot.Node {
	if len(elements) == 0 {
		return nil
	}
	p.enter(ctx, elements[:len(elements)-1])
	return p.seek(ctx, elements[len(elements)-1])
}

// entries returns how many nodes a directory has.
func (p *Previous) entries(ctx context.Context, path string) int {
	p.enter(ctx, treepath.Split(path))
	d := p.stack[len(p.stack)-1]
	p.stack = p.stack[:len(p.stack)-1] // its reader is used up
	for ; d.reader != nil; d.count++ {
		if _, err := d.reader.Read(ctx); err != nil {
			p.note(err)
			break
		}
	}
	return d.count
}

// enter makes a directory the innermost one.
func (p *Previous) enter(ctx context.Context, dirs []string) {
	p.entered = ""
	if len(p.stack) == 0 {
		p.stack = []previousDir{p.open(ctx, "", p.root)}
	}
	same := 0
	for same < len(dirs) && same+1 < len(p.stack) && p.stack[same+1].name == dirs[same] {
		same++
	}
	p.stack = p.stack[:same+1]
	for _, e := range dirs[same:] {
		next := previousDir{name: e}
		if n := p.seek(ctx, e); n != nil && n.Type == snapshot.Dir {
			next = p.open(ctx, e, n.Tree)
		}
		p.stack = append(p.stack, next)
	}
	if same < len(dirs) {
		p.openNext(ctx)
	}
}

func (p *Previous) open(ctx context.Context, name string, tree seal.ChunkID) previousDir {
	r, err := p.reader(ctx, tree)
	if err != nil {
		p.note(err)
		return previousDir{name: name}
	}
	return previousDir{name: name, tree: tree, reader: r}
}

// seek reads the innermost directory forward to a name.
func (p *Previous) seek(ctx context.Context, name string) *snapshot.Node {
	d := &p.stack[len(p.stack)-1]
	if d.reader == nil {
		return nil
	}
	if d.node != nil && d.asked > name || d.node == nil && d.reader.Last() != nil && string(d.reader.Last()) >= name {
		*d = p.open(ctx, d.name, d.tree) // out of order: from the start
		if d.reader == nil {
			return nil
		}
	}
	d.asked = name
	for d.node == nil || string(d.node.Name) < name {
		part := d.reader.Part()
		n, err := d.reader.Read(ctx)
		if err != nil {
			p.note(err)
			d.node = nil
			return nil
		}
		if d.reader.Part() != part {
			p.tell(d.reader)
		}
		d.node = n
		d.count++
	}
	if strings.Compare(string(d.node.Name), name) == 0 {
		return d.node
	}
	return nil
}

// tell hands on the part in hand.
func (p *Previous) tell(r *snapshot.DirReader) {
	if p.Ahead != nil {
		p.Ahead(r.Nodes())
	}
}

func (p *Previous) note(err error) {
	if p.err == nil && !snapshot.IsEnd(err) {
		p.err = err
	}
}
