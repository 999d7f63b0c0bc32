package snapshot

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"

	"holdfast/seal"
)

// storeAgain stores each folder that has new nodes once more, and then each folder above it. It returns the new root.
func (s *secondListing) storeAgain(ctx context.Context) (root seal.ChunkID, _ error) {
	trees := map[string]map[string]seal.ChunkID{} // the new trees of a folder's subfolders, by its path and their names
	err := s.log.each(ctx, func(f loggedFolder) error {
		path := string(f.Path)
		if f.Late || s.added[path] == nil && trees[path] == nil {
			return nil
		}
		tree, err := s.merge(ctx, f, trees[path])
		delete(trees, path)
		at := strings.LastIndexByte(path, '/')
		if at < 0 {
			root = tree
			return err
		}
		if trees[path[:at]] == nil {
			trees[path[:at]] = map[string]seal.ChunkID{}
		}
		trees[path[:at]][path[at+1:]] = tree
		return err
	})
	return root, err
}

// merge stores a folder with its new nodes, and with the new trees of its subfolders.
func (s *secondListing) merge(ctx context.Context, f loggedFolder, trees map[string]seal.ChunkID) (seal.ChunkID, error) {
	var added []*Node
	for _, object := range s.added[string(f.Path)] {
		if err := eachNode(object, func(n *Node) error { added = append(added, n); return nil }); err != nil {
			return seal.ChunkID{}, err
		}
	}
	w := dirWriter{sink: s.sink}
	addBefore := func(next *Node) (err error) {
		for ; err == nil && len(added) > 0 && (next == nil || bytes.Compare(added[0].Name, next.Name) < 0); added = added[1:] {
			err = w.add(ctx, added[0])
		}
		return err
	}
	err := s.log.nodes(f, func(n *Node) error {
		if tree, changed := trees[string(n.Name)]; changed {
			n.Tree = tree
		}
		if err := addBefore(n); err != nil {
			return err
		}
		if len(added) > 0 && bytes.Equal(added[0].Name, n.Name) { // another file has taken its name
			s.uncount(n)
			return nil
		}
		return w.add(ctx, n)
	})
	if err == nil {
		err = addBefore(nil)
	}
	if err != nil {
		return seal.ChunkID{}, err
	}
	return w.close(ctx)
}

// noSink takes tree objects, and stores nothing.
type noSink struct{}

func (noSink) File(context.Context, io.Reader) (Content, error) {
	return Content{}, errors.ErrUnsupported
}

func (noSink) Tree(context.Context, []byte) (seal.ChunkID, error) { return seal.ChunkID{}, nil }
