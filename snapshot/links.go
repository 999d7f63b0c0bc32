package snapshot

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"holdfast/seal"
	"holdfast/snapshot/treepath"
)

// mostLinks is how many links one path may lead through, as in Linux.
const mostLinks = 40

// ErrForeignLink says that root has not followed a link, since a restore would hand its owner what he may not read.
var ErrForeignLink = errors.New("it leads through another user's link")

// ThroughLinks returns the path to which the links among a path's folders lead, if the tree has that, and otherwise the path
// itself. A link at the path's end is not followed. Child returns the node of a name in a folder, or nil.
//
// SPEC: A path through a link is found if the snapshot has its target.
func ThroughLinks(root seal.ChunkID, path string, child func(folder seal.ChunkID, name string) *Node) (string, error) {
	real, end, owners := followLinks(root, path, child)
	if end == nil || len(owners) == 0 {
		return path, nil
	}
	// SPEC: Root follows another user's link in a snapshot only to what that user owns.
	isForeign := func(owner int64) bool { return owner != 0 && owner != end.UID }
	if os.Geteuid() == 0 && slices.ContainsFunc(owners, isForeign) {
		return path, fmt.Errorf("find %q: %w; if you trust that link, name the path that it leads to: %q", path, ErrForeignLink, real)
	}
	return real, nil
}

// followLinks also returns the node at the path's end, which is nil if there is none, and the owners of the links.
func followLinks(root seal.ChunkID, path string, child func(folder seal.ChunkID, name string) *Node) (real string, end *Node, owners []int64) {
	var names []string
	folders := []seal.ChunkID{root} // one more than names
	rest := treepath.Split(treepath.Join(path))
	for len(rest) > 0 && len(names) <= MaxDepth {
		name := rest[0]
		rest = rest[1:]
		if name == ".." {
			names = names[:max(0, len(names)-1)]
			folders = folders[:len(names)+1]
			continue
		}
		n := child(folders[len(names)], name)
		switch {
		case n == nil:
			return "", nil, nil
		case len(rest) == 0:
			return "/" + strings.Join(append(names, name), "/"), n, owners
		case n.Type == Dir:
			names = append(names, name)
			folders = append(folders, n.Tree)
		case n.Type != Symlink, len(owners) == mostLinks:
			return "", nil, nil
		default:
			owners = append(owners, n.UID)
			target := string(n.Target)
			if IsAbsolute(target) {
				target = PathIn(target)
				names = nil
				folders = folders[:1]
			}
			rest = slices.Concat(treepath.Split(treepath.Join(target)), rest)
		}
	}
	return "", nil, nil
}
