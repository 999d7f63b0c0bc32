package snapshot

import "bytes"

// This file reads the directories that this program writes, without reflection. It decides on no other
// bytes: what it has read counts only if it is encoded to the same bytes again. The rest, such as a
// directory with a later release's fields, is left to wire.Decode.

// smallestNode is below the length of any encoded node.
const smallestNode = 24

// decodeOwnNodes returns the nodes of a tree object, unchecked, if p is exactly what a DirWriter makes of them.
func decodeOwnNodes(p []byte) ([]Node, bool) {
	rest, ok := bytes.CutPrefix(p, []byte(nodesStart))
	r := nodeReader{rest: rest}
	count := r.count(min(maxNodes, len(rest)/smallestNode))
	again := appendHead(make([]byte, 0, 512), cborArray, uint64(count))
	if !ok || !bytes.Equal(again, rest[:len(rest)-len(r.rest)]) {
		return nil, false
	}
	nodes := make([]Node, count)
	for i := range nodes {
		from := r.rest
		r.node(&nodes[i])
		again = appendNode(again[:0], &nodes[i])
		if !bytes.Equal(again, from[:len(from)-len(r.rest)]) {
			return nil, false
		}
	}
	return nodes, len(r.rest) == 0
}

// nodeReader takes items from the start of some bytes. It ignores their types, and gives zeros for what is cut off.
type nodeReader struct {
	rest              []byte
	kind, user, group string // of the node before, which the next one nearly always shares
}

func (r *nodeReader) node(n *Node) {
	for range r.count(cborSmall) {
		r.field(n, r.bytes())
	}
}

func (r *nodeReader) field(n *Node, key []byte) {
	switch string(key) {
	case "dev":
		n.Dev = r.number()
	case "gid":
		n.GID = r.number()
	case "uid":
		n.UID = r.number()
	case "link":
		n.Link = r.pair()
	case "list":
		n.List = bytes.Clone(r.bytes())
	case "mode":
		n.Mode = r.number()
	case "name":
		n.Name = bytes.Clone(r.bytes())
	case "size":
		n.Size = r.number()
	case "tree":
		copy(n.Tree[:], r.bytes())
	case "type":
		n.Type = Type(r.text(&r.kind))
	case "user":
		n.User = r.text(&r.user)
	case "ctime":
		n.CTime = r.pair()
	case "group":
		n.Group = r.text(&r.group)
	case "inode":
		n.Inode = r.number()
	case "mixed":
		n.Mixed = r.flag()
	case "mtime":
		n.MTime = r.pair()
	case "mapped":
		n.Mapped = r.flag()
	case "target":
		n.Target = bytes.Clone(r.bytes())
	case "xattrs":
		n.Xattrs = r.xattrs()
	case "changed":
		n.Changed = r.flag()
	case "content":
		n.Content = bytes.Clone(r.bytes())
	case "extents":
		n.Extents = r.numbers()
	case "database":
		n.Database = r.flag()
	case "verbatim":
		n.Verbatim = r.flag()
	}
}

func (r *nodeReader) xattrs() []Xattr {
	all := make([]Xattr, r.count(len(r.rest)/len(xattrStart+xattrValue)))
	for i := range all {
		r.take(len(xattrStart))
		all[i].Name = bytes.Clone(r.bytes())
		r.take(len(xattrValue))
		all[i].Value = bytes.Clone(r.bytes())
	}
	return all
}

func (r *nodeReader) numbers() []int64 {
	all := make([]int64, r.count(min(2*maxExtents, len(r.rest))))
	for i := range all {
		all[i] = r.number()
	}
	return all
}

func (r *nodeReader) pair() [2]int64 {
	r.head()
	return [2]int64{r.number(), r.number()}
}

func (r *nodeReader) number() int64 {
	first, n := r.head()
	if first&cborNegative != 0 {
		return ^int64(n)
	}
	return int64(n)
}

func (r *nodeReader) flag() bool {
	first, _ := r.head()
	return first == cborTrue
}

// text returns *last if it is the same, and keeps it there otherwise.
func (r *nodeReader) text(last *string) string {
	if p := r.bytes(); string(p) != *last {
		*last = string(p)
	}
	return *last
}

// bytes returns a part of the input.
func (r *nodeReader) bytes() []byte { return r.take(r.count(len(r.rest))) }

// count returns an item's length, or 0 if that is above most.
func (r *nodeReader) count(most int) int {
	if _, n := r.head(); n <= uint64(most) {
		return int(n)
	}
	return 0
}

// head returns an item's first byte, and the number that begins in it.
func (r *nodeReader) head() (first byte, n uint64) {
	if len(r.rest) == 0 {
		return 0, 0
	}
	first = r.take(1)[0]
	low := first & 0x1f
	if low < cborSmall {
		return first, uint64(low)
	}
	for _, b := range r.take(1 << (low - cborSmall)) {
		n = n<<8 | uint64(b)
	}
	return first, n
}

func (r *nodeReader) take(n int) []byte {
	p := r.rest[:min(n, len(r.rest))]
	r.rest = r.rest[len(p):]
	return p
}
