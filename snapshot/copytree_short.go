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
				s.rows, s.err = recut(ctx, f.From, f.To.File, s.node)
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
