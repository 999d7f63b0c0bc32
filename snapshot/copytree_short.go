package snapshot

import (
	"context"
	"fmt"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"holdfast/seal"
)

// This file stores the files of one chunk that a part has, several at once. It only fills the memory: the walk then
// finds them there, and stores by itself whatever it does not find.

const shortAtOnce = 4

// shortFile is a file of one chunk, and the rows that it has become.
type shortFile struct {
	node *Node
	rows []byte
	err  error
}

func (f *copyFolder) storeShort(ctx context.Context, nodes []Node) error {
	files := f.lackingShort(nodes)
	if len(files) < 2 {
		return nil
	}
	var next atomic.Int64
	var workers errgroup.Group
	for range min(shortAtOnce, len(files)) {
		workers.Go(func() error {
			for i := int(next.Add(1)) - 1; i < len(files); i = int(next.Add(1)) - 1 {
				s := &files[i]
				s.rows, s.err = f.copyShort(ctx, s.node)
				if s.err != nil && !f.Gaps.takes(s.err) {
					next.Store(int64(len(files)))
					return fmt.Errorf("copy %q: %w", f.at.PathOf(s.node), s.err)
				}
			}
			return nil
		})
	}
	if err := workers.Wait(); err != nil {
		return err
	}
	for _, s := range files {
		if err := f.rememberShort(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// FramedSource is a Source that can also give a chunk as it is compressed. Frame is nil if it does not.
type FramedSource interface {
	FramedChunk(ctx context.Context, row []byte, f func(plain, frame []byte) error) error
}

// FramedSink is a Sink that takes a file from a FramedSource, and need not compress it again.
type FramedSink interface {
	FramedFile(ctx context.Context, plain, frame []byte) (Content, error)
}

// copyShort stores a file of one chunk, and returns its new rows.
func (f *copyFolder) copyShort(ctx context.Context, n *Node) ([]byte, error) {
	from, gives := f.From.(FramedSource)
	to, takes := f.To.(FramedSink)
	if !gives || !takes {
		return recut(ctx, f.From, f.To.File, n)
	}
	var content Content
	err := from.FramedChunk(ForRows(ctx, n.Content), n.Content, func(plain, frame []byte) (err error) {
		if err := RowAt(n.Content, 0).check(plain); err != nil {
			return err
		}
		content, err = to.FramedFile(ctx, plain, frame)
		return err
	})
	return content.Rows, err
}

// lackingShort returns the distinct files of one chunk that have to be fetched. Beside an earlier copy it cannot tell.
func (f *copyFolder) lackingShort(nodes []Node) (files []shortFile) {
	if f.at.before != (seal.ChunkID{}) {
		return nil
	}
	listed := map[[RowSize]byte]bool{}
	for i := range nodes {
		n := &nodes[i]
		if len(n.Content) != RowSize || f.isExcluded(n) || listed[[RowSize]byte(n.Content)] {
			continue
		}
		if f.lacksShort(n) {
			listed[[RowSize]byte(n.Content)] = true
			files = append(files, shortFile{node: n})
		}
	}
	return files
}

func (f *copyFolder) lacksShort(n *Node) bool {
	if f.SameKeys {
		_, ok := f.keeper(f.From).locate(chunkName{seal.KindData, RowAt(n.Content, 0).ID})
		return !ok
	}
	_, isKnown := f.Memory.files.Get(rowsKey(n))
	return !isKnown && f.Gaps.lossOf(n) == nil
}

func (f *copyFolder) rememberShort(ctx context.Context, s shortFile) error {
	switch {
	case s.err != nil:
		f.Gaps.note(s.node, s.err)
	case f.SameKeys:
		f.keeper(f.From).noteStored(s.node.Content, s.rows)
	default:
		copied, err := f.fileOf(ctx, s.node, s.rows)
		if err != nil {
			return err
		}
		f.remember(s.node, copied)
	}
	return nil
}
