package archiver

import (
	"context"
	"sync"

	"holdfast/seal"
	"holdfast/snapshot"
)

// nextDir is the directory that a Previous expects to enter next.
type nextDir struct {
	tree  seal.ChunkID
	level int

	ready  chan struct{} // closed when reader and err are set
	reader *snapshot.DirReader
	err    error
}

// ReadBeside lets p read the next directory, and tell Ahead of it, while the walk is in the one before, in goroutines of
// the group. The caller waits for the group when the walk has ended and the source is closed.
func (p *Previous) ReadBeside(group *sync.WaitGroup) { p.beside = group }

// openNext begins to open the first directory that follows in the parts in hand. One is under way at a time.
func (p *Previous) openNext(ctx context.Context) {
	if p.beside == nil || p.next != nil && !p.next.isReady() {
		return
	}
	for level := len(p.stack); level > 0; level-- {
		r := p.stack[level-1].reader
		if r == nil {
			continue
		}
		ahead := r.Ahead()
		for i := range ahead {
			if n := &ahead[i]; n.Type == snapshot.Dir {
				p.begin(ctx, n.Tree, level)
				return
			}
		}
	}
}

func (p *Previous) begin(ctx context.Context, tree seal.ChunkID, level int) {
	if p.next != nil && p.next.tree == tree {
		return
	}
	next := &nextDir{tree: tree, level: level, ready: make(chan struct{})}
	p.next = next
	p.beside.Go(func() {
		defer close(next.ready)
		next.reader, next.err = p.load(ctx, tree, level)
	})
}

func (d *nextDir) isReady() bool {
	select {
	case <-d.ready:
		return true
	default:
		return false
	}
}

// reader opens a directory below the innermost one.
func (p *Previous) reader(ctx context.Context, tree seal.ChunkID) (*snapshot.DirReader, error) {
	if next := p.next; next != nil && next.tree == tree && next.level == len(p.stack) {
		<-next.ready
		p.next = nil
		return next.reader, next.err
	}
	return p.load(ctx, tree, len(p.stack))
}

// load reads a directory's first part, and tells Ahead of it.
func (p *Previous) load(ctx context.Context, tree seal.ChunkID, level int) (*snapshot.DirReader, error) {
	r, err := snapshot.NewDirReader(ctx, p.src, tree, level)
	if err == nil {
		p.tell(r)
	}
	return r, err
}
