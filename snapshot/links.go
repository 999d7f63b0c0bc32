package snapshot

import (
	"slices"
	"strings"

	"holdfast/seal"
	"holdfast/snapshot/treepath"
)

// mostLinks is how many links one path may lead through, as in Linux.
const mostLinks = 40

// ThroughLinks returns the path to which the links among a path's folders lead, if the tree has that. A link at the
// path's end is not followed. Child returns the node of a name in a folder, or nil.
//
// SPEC: A path through a link is found if the snapshot has its target.
func ThroughLinks(root seal.ChunkID, path string, child func(folder seal.ChunkID, name string) *Node) (real string, found bool) {
	var names []string
	folders := []seal.ChunkID{root} // one more than names
	rest, links := treepath.Split(treepath.Join(path)), 0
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
			return "", false
		case len(rest) == 0:
			return "/" + strings.Join(append(names, name), "/"), true
		case n.Type == Dir:
			names = append(names, name)
			folders = append(folders, n.Tree)
		case n.Type != Symlink, links == mostLinks:
			return "", false
		default:
			links++
			target := string(n.Target)
			if IsAbsolute(target) {
				target = PathIn(target)
				names = nil
				folders = folders[:1]
			}
			rest = slices.Concat(treepath.Split(treepath.Join(target)), rest)
		}
	}
	return "", false
}
