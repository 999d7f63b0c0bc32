package findings

import (
	"bytes"
	"cmp"
	"slices"
	"sort"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
)

// missingShards are those that their holders have lost, by their own word or by their lies. After the loss of a large disk
// they are hundreds of thousands, so each takes 40 bytes.
type missingShards struct {
	rows  []missingRow
	nodes []ident.PublicKey
}

type missingRow struct {
	segment     [ident.HashSize]byte
	index, node int32 // the latter in nodes
}

// add is for shards that come holder by holder. Sort must follow.
func (m *missingShards) add(s custody.Shard, node ident.PublicKey) {
	if len(m.nodes) == 0 || m.nodes[len(m.nodes)-1] != node {
		m.nodes = append(m.nodes, node)
	}
	m.rows = append(m.rows, missingRow{s.Segment.Hash(), int32(s.Index), int32(len(m.nodes) - 1)})
}

func (m *missingShards) sort() {
	slices.SortFunc(m.rows, func(a, b missingRow) int {
		return cmp.Or(bytes.Compare(a.segment[:], b.segment[:]), cmp.Compare(a.node, b.node), cmp.Compare(a.index, b.index))
	})
}

// of returns the rows of one segment.
func (m *missingShards) of(segment ident.CID) []missingRow {
	hash := segment.Hash()
	first := sort.Search(len(m.rows), func(i int) bool { return bytes.Compare(m.rows[i].segment[:], hash[:]) >= 0 })
	end := first
	for end < len(m.rows) && m.rows[end].segment == hash {
		end++
	}
	return m.rows[first:end]
}
