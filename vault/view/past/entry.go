package past

import (
	"bytes"
	"math"
	"slices"

	"github.com/zeebo/blake3"

	"holdfast/internal/wire"
	"holdfast/snapshot"
)

// Totals counts entries, and the bytes of the files among them.
type Totals struct{ Files, Dirs, Others, Bytes int64 }

// Entries returns the number of entries of all types.
func (t Totals) Entries() int64 { return plus(plus(t.Files, t.Dirs), t.Others) }

func (t *Totals) count(n *snapshot.Node) {
	switch n.Type {
	case snapshot.File:
		t.add(Totals{Files: 1, Bytes: n.Size})
	case snapshot.Dir:
		t.add(Totals{Dirs: 1})
	default:
		t.add(Totals{Others: 1})
	}
}

func (t *Totals) add(o Totals) {
	*t = Totals{plus(t.Files, o.Files), plus(t.Dirs, o.Dirs), plus(t.Others, o.Others), plus(t.Bytes, o.Bytes)}
}

// plus adds counts without overflow: a tree may claim any size.
func plus(a, b int64) int64 { return a + min(b, math.MaxInt64-a) }

// contentID is equal for nodes of the same type and content.
func contentID(n *snapshot.Node) [32]byte {
	return blake3.Sum256(wire.MustEncode(snapshot.Node{
		Type: n.Type, Size: n.Size, Content: n.Content, List: n.List, Extents: n.Extents, Target: n.Target, Dev: n.Dev, Tree: n.Tree,
	}))
}

// sameMetadata compares what a restore sets, so neither ctime nor inode.
func sameMetadata(a, b *snapshot.Node) bool {
	return a.Mode == b.Mode && a.MTime == b.MTime && a.UID == b.UID && a.GID == b.GID && a.User == b.User && a.Group == b.Group &&
		slices.EqualFunc(a.Xattrs, b.Xattrs, func(x, y snapshot.Xattr) bool { return bytes.Equal(x.Name, y.Name) && bytes.Equal(x.Value, y.Value) })
}

// brief returns a copy of a node without content and extended attributes.
func brief(n *snapshot.Node) *snapshot.Node {
	out := *n
	out.Content, out.List, out.Extents, out.Xattrs = nil, nil, nil, nil
	return &out
}

// briefSize estimates the memory of a brief node.
func briefSize(n *snapshot.Node) int {
	return 400 + len(n.Name) + len(n.Target) + len(n.User) + len(n.Group)
}
