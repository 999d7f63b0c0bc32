package tabletest

import (
	"bytes"
	"iter"
	"math/rand/v2"

	"holdfast/bucket/table"
)

// node is the root of a treap that is never changed: each change copies one path.
type node struct {
	row         table.Row
	rank        uint64
	left, right *node
}

func (n *node) Get(key []byte) (table.Row, bool, error) {
	for n != nil {
		switch c := bytes.Compare(key, n.row.Key); {
		case c < 0:
			n = n.left
		case c > 0:
			n = n.right
		default:
			return n.row, true, nil
		}
	}
	return table.Row{}, false, nil
}

func (n *node) Scan(from []byte) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) { n.walk(from, yield) }
}

func (n *node) walk(from []byte, yield func(table.Row, error) bool) bool {
	if n == nil {
		return true
	}
	if bytes.Compare(n.row.Key, from) >= 0 && !(n.left.walk(from, yield) && yield(n.row, nil)) {
		return false
	}
	return n.right.walk(from, yield)
}

func (n *node) with(row table.Row) *node {
	below, above := n.split(row.Key)
	return join(join(below, &node{row: row, rank: rand.Uint64()}), above)
}

func (n *node) without(key []byte) *node { return join(n.split(key)) }

// split returns the rows below and above a key.
func (n *node) split(key []byte) (below, above *node) {
	if n == nil {
		return nil, nil
	}
	fresh := *n
	switch c := bytes.Compare(key, n.row.Key); {
	case c < 0:
		below, fresh.left = n.left.split(key)
		return below, &fresh
	case c > 0:
		fresh.right, above = n.right.split(key)
		return &fresh, above
	}
	return n.left, n.right
}

func join(below, above *node) *node {
	switch {
	case below == nil:
		return above
	case above == nil:
		return below
	case below.rank > above.rank:
		fresh := *below
		fresh.right = join(below.right, above)
		return &fresh
	}
	fresh := *above
	fresh.left = join(below, above.left)
	return &fresh
}
