package snapshot

import "strings"

// Only is a set of paths in a snapshot, with the folders above them. Nil is every path.
type Only map[string]bool

// Add adds a path that begins with a slash.
func (o Only) Add(path string) {
	for ; path != ""; path = path[:max(strings.LastIndexByte(path, '/'), 0)] {
		o[path] = true
	}
}

// Has reports whether a path is in the set.
func (o Only) Has(path string) bool { return o == nil || o[path] }

// DataSize is a file's size without its holes.
func (n *Node) DataSize() int64 {
	size, _ := n.dataSize() // a node that was read is valid
	return size
}

// Expect tells a source that a file's data will be read soon.
func (n *Node) Expect(src Source) { expect(src, n) }
