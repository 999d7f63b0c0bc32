package archiver

import (
	"context"
	"encoding/binary"
	"hash/crc32"
	"sync"

	"holdfast/snapshot"
)

// This file holds what a backup asks of its predecessor, to tell what has dropped out or has rotted.

// Predecessor knows the paths of the backup before this one. Only the walk asks it, mostly in the order of names.
type Predecessor interface {
	Trace(ctx context.Context, path string) Trace
}

// Trace is what a backup has stored at a path, in a few bytes. The zero value stands for nothing, and for a folder
// that was empty or not listed.
type Trace struct {
	Kind TraceKind
	// These are checksums of a file. Look covers its size and date, and is 0 if its bytes could change under them.
	Look, CTime, Content uint32
}

// TraceKind tells the types apart that matter to a Trace.
type TraceKind uint8

// The kinds of Trace.
const (
	TraceFile TraceKind = iota + 1
	TraceFolder
	TraceOther // a link, device, pipe or socket
)

// traceOf describes a node whose file was read in a span of time.
func traceOf(n *snapshot.Node, read snapshot.Span) Trace {
	if n.Type == snapshot.Dir {
		return Trace{Kind: TraceFolder}
	}
	if n.Type != snapshot.File {
		return Trace{Kind: TraceOther}
	}
	isWrittenInPlace := n.Changed || n.Database || n.Mapped
	if isWrittenInPlace || !n.MTime.Settled(read) {
		return Trace{Kind: TraceFile}
	}
	// The same bytes have other rows if their holes differ, or if the rows stand in a list.
	look := sumOfNumbers(append([]int64{n.Size, n.MTime[0], n.MTime[1], int64(len(n.List))}, n.Extents...))
	content := crc32.Update(crc32.ChecksumIEEE(n.Content), crc32.IEEETable, n.List)
	return Trace{Kind: TraceFile, Look: max(look, 1), CTime: sumOfNumbers(n.CTime[:]), Content: content}
}

func sumOfNumbers(numbers []int64) uint32 {
	p := make([]byte, 0, 8*len(numbers))
	for _, n := range numbers {
		p = binary.LittleEndian.AppendUint64(p, uint64(n))
	}
	return crc32.ChecksumIEEE(p)
}

// TreeTraces is the Predecessor of a device that can read the earlier snapshot.
type TreeTraces struct {
	tree       *Previous
	omitted    map[string]bool
	scope      func() snapshot.Scope // compiles the earlier patterns, which few backups need
	sameChunks bool
	fewEntries int // so many are no content: an incomplete record may lack a folder that has only its marker file
}

// NewTreeTraces follows the tree of a snapshot. SameChunks says that this device has made it from its files, so that
// equal bytes have equal chunks.
func NewTreeTraces(tree *Previous, of snapshot.Snapshot, sameChunks bool) *TreeTraces {
	t := &TreeTraces{tree: tree, scope: sync.OnceValue(of.Scope), sameChunks: sameChunks}
	if of.Omitted != nil {
		t.omitted = snapshot.PathSet(snapshot.Texts(of.Omitted.Paths))
		if of.Omitted.IsIncomplete() {
			t.fewEntries = 1
		}
	}
	return t
}

// Trace implements Predecessor.
func (t *TreeTraces) Trace(ctx context.Context, path string) Trace {
	n := t.tree.findPath(ctx, path)
	if n == nil {
		return Trace{}
	}
	if n.Type == snapshot.Dir && !t.hasContent(ctx, path) {
		return Trace{}
	}
	trace := traceOf(n, t.tree.read)
	if !t.sameChunks {
		trace.Look = 0
	}
	return trace
}

func (t *TreeTraces) hasContent(ctx context.Context, folder string) bool {
	return !t.omitted[folder] && t.tree.entries(ctx, folder) > t.fewEntries && t.scope().Covers(folder)
}

// traceBefore returns what the predecessor had at a path.
func (r *archiving) traceBefore(ctx context.Context, path string) Trace {
	if r.options.Predecessor == nil {
		return Trace{}
	}
	return r.options.Predecessor.Trace(ctx, path)
}

// tellTrace hands a stored node to Options.Traced.
func (d *pendingDir) tellTrace(s *slot) {
	tell := d.run.options.Traced
	if tell == nil {
		return
	}
	isLeftOut := s.dir != nil && !s.dir.isTaken
	isEmpty := s.dir != nil && !s.dir.filled
	if !isLeftOut && !isEmpty {
		tell(d.path+"/"+string(s.node.Name), traceOf(&s.node, d.run.clock.span()))
	}
}
