package snapshot

import (
	"context"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/zeebo/blake3"

	"holdfast/seal"
)

// Where a directory is cut into parts (docs/spec/format.md, section 5). The cut
// depends on names, so that one more file changes one part and not all of them.
const (
	PartNodes = 256     // a part has at least so many nodes, unless it is the last
	partBytes = 1 << 20 // and at most so many bytes of them, unless it is one node
	partCut   = 2       // first byte of BLAKE3(name) below which a part ends
)

// DirWriter turns nodes, given in the order of their names, into the tree
// objects of one directory. It holds at most one part.
type DirWriter struct {
	sink  Sink
	nodes []byte // encoded, one after another
	count int
	parts []seal.ChunkID
	last  string // the name added last

	expected int // about how many nodes will be added; may be 0

	stored func(object []byte) // is given each tree object with nodes; may be nil
}

// Add appends a node, which must be valid. One that does not come after the one before is an
// ErrTree: no reader would accept the directory.
func (w *DirWriter) Add(ctx context.Context, n *Node) error {
	if w.last != "" && string(n.Name) <= w.last {
		return fmt.Errorf("node %q: %w: names out of order or twice", clip(n.Name), ErrTree)
	}
	w.last = string(n.Name)
	if !utf8.ValidString(string(n.Type)) || !utf8.ValidString(n.User) || !utf8.ValidString(n.Group) {
		return fmt.Errorf("node %q: %w: text that is not UTF-8", clip(n.Name), ErrTree)
	}
	if w.nodes == nil {
		w.nodes = make([]byte, 0, min(w.expected, PartNodes)*smallNode+usualNode)
	}
	before := len(w.nodes)
	all := appendNode(withRoom(w.nodes, usualNode), n)
	if w.count > 0 && len(all) > partBytes {
		if err := w.flush(ctx); err != nil {
			return err
		}
		all = all[:copy(all, all[before:])]
	}
	w.nodes = all
	w.count++
	if w.count == maxNodes || w.count >= PartNodes && cutsAfter(n.Name) {
		return w.flush(ctx)
	}
	return nil
}

// usualNode is more than nearly every encoded node takes.
const usualNode = 512

// smallNode is about what a file of one chunk takes.
const smallNode = 192

// withRoom returns p with room for n more bytes. It leaves far less garbage than append, which grows large slices by a quarter.
func withRoom(p []byte, n int) []byte {
	if cap(p)-len(p) >= n {
		return p
	}
	return append(make([]byte, 0, 2*len(p)+max(n, 4<<10)), p...)
}

func cutsAfter(name []byte) bool {
	h := blake3.Sum256(name)
	return h[0] < partCut
}

func (w *DirWriter) flush(ctx context.Context) error {
	id, err := w.store(ctx)
	if err != nil {
		return err
	}
	w.parts = append(w.parts, id)
	w.nodes, w.count = w.nodes[:0], 0
	return nil
}

func (w *DirWriter) store(ctx context.Context) (seal.ChunkID, error) {
	p := append(appendHead([]byte(nodesStart), cborArray, uint64(w.count)), w.nodes...)
	if w.stored != nil {
		w.stored(p)
	}
	return storeTree(ctx, w.sink, p)
}

// Close stores what is left and returns the directory's tree object.
func (w *DirWriter) Close(ctx context.Context) (seal.ChunkID, error) {
	if len(w.parts) == 0 {
		return w.store(ctx)
	}
	if w.count > 0 {
		if err := w.flush(ctx); err != nil {
			return seal.ChunkID{}, err
		}
	}
	if len(w.parts) == 1 {
		return w.parts[0], nil
	}
	p, err := encodeParts(w.parts)
	if err != nil {
		return seal.ChunkID{}, err
	}
	return storeTree(ctx, w.sink, p)
}

func storeTree(ctx context.Context, sink Sink, p []byte) (seal.ChunkID, error) {
	if len(p) > MaxTree {
		return seal.ChunkID{}, fmt.Errorf("tree object of %d bytes: %w", len(p), ErrTooLarge)
	}
	id, err := sink.Tree(ctx, p)
	if err != nil {
		return seal.ChunkID{}, fmt.Errorf("store tree object: %w", err)
	}
	return id, nil
}

// NewDirWriter returns a writer of one directory, whose tree objects go into sink.
func NewDirWriter(sink Sink) DirWriter { return DirWriter{sink: sink} }

// Expect says about how many nodes will be added.
func (w *DirWriter) Expect(nodes int) { w.expected = nodes }

// OnStore has each tree object with nodes given to f as well.
func (w *DirWriter) OnStore(f func(object []byte)) { w.stored = f }

// Clone returns a writer that goes on from here by itself, without the function of OnStore.
func (w *DirWriter) Clone() DirWriter {
	c := *w
	c.nodes, c.parts, c.stored = slices.Clone(w.nodes), slices.Clone(w.parts), nil
	return c
}
