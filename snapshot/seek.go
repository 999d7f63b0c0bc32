package snapshot

import (
	"encoding/binary"
	"slices"
)

// This file holds what a reader needs that starts anywhere in a tree or file.

// Data returns the pairs (offset, length) of a file that are no holes, in ascending order.
func (n *Node) Data() []int64 { return n.Pieces() }

// ListSizes returns how many bytes of data each of Lists is to cover.
func (n *Node) ListSizes() (sizes []int64) {
	for row := range slices.Chunk(n.List, ListRowSize) {
		sizes = append(sizes, int64(binary.LittleEndian.Uint64(row[32:])))
	}
	return sizes
}

// HardLinkKey is equal for Linked nodes of a snapshot that are names of one file.
func (n *Node) HardLinkKey() [32]byte { return n.LinkKey() }

// ContentKey differs between nodes of different type or content.
func (n *Node) ContentKey() [32]byte { return n.Body() }
