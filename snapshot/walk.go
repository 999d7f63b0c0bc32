package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sort"

	"holdfast/seal"
	"holdfast/snapshot/treepath"
)

// SkipDir, returned by the function given to Walk, leaves out what is in a
// directory.
var SkipDir = fs.SkipDir

// IsEnd reports whether a DirReader has passed its last node. An error that only wraps io.EOF is
// the source's, as of a broken connection: the directory has more.
func IsEnd(err error) bool { return err == io.EOF }

// Walk calls f for the node at path and, if it is a directory, for everything in
// it, parents first and in the order of names; paths begin with a slash. For the
// root itself nothing is called. The node is valid during the call. An error of f
// ends the walk and is returned, except SkipDir.
func Walk(ctx context.Context, src Source, root seal.ChunkID, path string, f func(path string, n *Node) error) error {
	n, err := Find(ctx, src, root, path)
	if err != nil {
		return err
	}
	at := treepath.Join(path)
	if at != "" {
		err := f(at, n)
		if errors.Is(err, SkipDir) {
			return nil
		}
		if err != nil || n.Type != Dir {
			return err
		}
	}
	return walkTree(ctx, src, n.Tree, at, f)
}

func walkTree(ctx context.Context, src Source, tree seal.ChunkID, path string, f func(string, *Node) error) error {
	return walkDir(ctx, src, tree, walkState{path, 0, f})
}

type walkState struct {
	path  string
	level int
	f     func(path string, n *Node) error
}

func walkDir(ctx context.Context, src Source, tree seal.ChunkID, s walkState) error {
	d, err := NewDirReader(ctx, src, tree, s.level)
	if err != nil {
		return fmt.Errorf("walk %q: %w", s.path, err)
	}
	for {
		n, err := d.Read(ctx)
		if IsEnd(err) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("walk %q: %w", s.path, err)
		}
		path := s.path + "/" + string(n.Name)
		tree, isDir := n.Tree, n.Type == Dir
		err = s.f(path, n)
		if errors.Is(err, SkipDir) {
			if !isDir {
				return nil // as with fs.WalkDir: the rest of the directory
			}
			continue
		}
		if err != nil {
			return err
		}
		if isDir {
			d.Rest()
			if err := walkDir(ctx, src, tree, walkState{path, s.level + 1, s.f}); err != nil {
				return err
			}
		}
	}
}

// Find returns the node at a path of a snapshot; symbolic links are not followed.
// The root is a directory without a name. The error is ErrNotFound if there is no
// such node.
func Find(ctx context.Context, src Source, root seal.ChunkID, path string) (*Node, error) {
	n := &Node{Type: Dir, Mode: 0o755, Tree: root}
	level := 0
	for _, e := range treepath.Split(path) {
		if e == "" || e == "." {
			continue
		}
		if n.Type != Dir {
			return nil, fmt.Errorf("find %q: %w", path, ErrNotFound)
		}
		next, err := lookIn(ctx, src, n.Tree, e)
		if err != nil {
			return nil, fmt.Errorf("find %q: %w", path, err)
		}
		n = next
		if level++; level > MaxDepth {
			return nil, fmt.Errorf("find %q: %w", path, ErrNotFound)
		}
	}
	return n, nil
}

// LinkOn returns the path of the symbolic link at or above a path of a snapshot; empty if there is
// none. The error is ErrNotFound if a folder lacks the next name.
func LinkOn(ctx context.Context, src Source, root seal.ChunkID, path string) (string, error) {
	at := ""
	for _, e := range treepath.Split(treepath.Join(path)) {
		n, err := lookIn(ctx, src, root, e)
		if err != nil {
			return "", err
		}
		at, root = at+"/"+e, n.Tree
		if n.Type == Symlink {
			return at, nil
		}
		if n.Type != Dir {
			break
		}
	}
	return "", nil
}

func lookIn(ctx context.Context, src Source, tree seal.ChunkID, name string) (*Node, error) {
	d, err := NewDirReader(ctx, src, tree, 0)
	if err != nil {
		return nil, err
	}
	d.skipTo(ctx, name)
	for {
		n, err := d.Read(ctx)
		if IsEnd(err) || err == nil && string(n.Name) > name {
			return nil, ErrNotFound
		}
		if err != nil {
			return nil, err
		}
		if string(n.Name) == name {
			return n, nil
		}
	}
}

// skipTo moves a new reader to the part that would have a name, by bisection. A part that cannot be read counts as a
// later one, so read reports it if it is needed.
func (d *DirReader) skipTo(ctx context.Context, name string) {
	isLater := func(i int) bool {
		t, _, err := readTree(ctx, d.src, d.parts[i+1])
		return err != nil || len(t.Nodes) == 0 || string(t.Nodes[0].Name) > name
	}
	if d.part = sort.Search(len(d.parts)-1, isLater); d.part > 0 {
		d.nodes = nil
	}
}
