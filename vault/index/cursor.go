package index

import (
	"bytes"
	"sort"
)

// cursor looks chunks up in one run, within one transaction. It keeps the block that it has verified last.
type cursor struct {
	run   run
	head  *runHead
	at    int // the number of that block, or -1
	block []byte
}

func (x *Index) newCursor(t tx, r run) cursor { return cursor{run: r, head: x.head(t, r), at: -1} }

// appendSpots appends the spots that the run has of a chunk, the oldest first.
func (c *cursor) appendSpots(found []spot, t tx, key string) []spot {
	h := c.head
	if h.blocks() == 0 || !h.filter.has(key) {
		return found
	}
	want := []byte(key)
	// Rows of one chunk may begin in the block before the first that begins with it.
	first := sort.Search(h.blocks(), func(i int) bool { return bytes.Compare(h.fence(i), want) >= 0 })
	for i := max(first-1, 0); i < h.blocks() && bytes.Compare(h.fence(i), want) <= 0; i++ {
		found = appendSpotsIn(found, c.read(t, i), want)
	}
	return found
}

// read returns a block, which is empty if it is damaged.
func (c *cursor) read(t tx, i int) []byte {
	if c.head.extents == nil { // the run keeps all its blocks
		return c.head.block(t, c.run, i)
	}
	if i != c.at {
		c.at, c.block = i, append(c.block[:0], c.head.block(t, c.run, i)...)
	}
	return c.block
}

func appendSpotsIn(found []spot, block, key []byte) []spot {
	row := func(i int) []byte { return block[i*rowSize : (i+1)*rowSize] }
	n := len(block) / rowSize
	for i := sort.Search(n, func(i int) bool { return bytes.Compare(row(i)[:keySize], key) >= 0 }); i < n && bytes.Equal(row(i)[:keySize], key); i++ {
		found = append(found, decodeSpots(row(i)[keySize:])...)
	}
	return found
}
