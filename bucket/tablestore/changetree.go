package tablestore

import (
	"bytes"

	"github.com/google/btree"

	"holdfast/bucket/table"
)

// changeTree holds changes in the order of their keys. Like [recent], it hides a generic type from importers.
// The functions below are not inlined, since that would show the type again.
type changeTree interface {
	Get(*change) (*change, bool)
	ReplaceOrInsert(*change) (*change, bool)
}

//go:noinline
func newTree() changeTree {
	return btree.NewG(16, func(a, b *change) bool { return bytes.Compare(a.Key, b.Key) < 0 })
}

//go:noinline
func cloneTree(t changeTree) changeTree { return t.(*btree.BTreeG[*change]).Clone() }

// walkTree calls visit for each change from a key on, until visit returns false.
// Through a method of the interface, visit and its variables would move to the heap.
//
//go:noinline
func walkTree(t changeTree, from []byte, visit func(*change) bool) {
	t.(*btree.BTreeG[*change]).AscendGreaterOrEqual(&change{Row: table.Row{Key: from}}, visit)
}
