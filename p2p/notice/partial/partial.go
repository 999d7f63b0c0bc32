package partial

import (
	"encoding/binary"

	"holdfast/internal/ident"
)

// End is above every position.
const End int64 = 1 << 48

// Position orders the shards of a node. It depends on the node, so that full nodes offer different
// segments to a newcomer that may take only one shard of each.
//
// SPEC: A shard's *position* is the first 48 bits of BLAKE3(segment CID || node key).
func Position(segment ident.CID, node ident.PublicKey) int64 {
	var p [ident.CIDSize + len(node)]byte
	copy(p[copy(p[:], segment.Bytes()):], node[:])
	hash := ident.SumRaw(p[:]).Hash()
	return int64(binary.BigEndian.Uint64(hash[:]) >> 16)
}

// Drain is a node's announcement. The zero value is a node that does not drain in part.
type Drain struct {
	Active   bool  // the node takes no shards that others offer, even while it offers none itself
	From, To int64 // it offers the positions from From up to, but without, To
}

// Whole offers every shard.
func Whole() Drain { return Drain{Active: true, To: End} }

// Read judges an announcement. Positions that make no range offer nothing.
func Read(active bool, from, to int64) Drain {
	if isRange := 0 <= from && from < to && to <= End; active && isRange {
		return Drain{Active: true, From: from, To: to}
	}
	return Drain{Active: active}
}

// OffersAny reports whether the range has any positions.
func (d Drain) OffersAny() bool { return d.From < d.To }

// Drains holds the active announcements, by node.
type Drains map[ident.PublicKey]Drain

// Offers reports whether a node offers its shards of a segment.
func (all Drains) Offers(node ident.PublicKey, segment ident.CID) bool {
	d := all[node]
	if !d.OffersAny() {
		return false
	}
	at := Position(segment, node)
	return d.From <= at && at < d.To
}
