package history

import (
	"encoding/binary"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/vault/index"
)

// introductions has the segments of the entries whose bodies were read and still matter,
// without their descriptors. They are kept as the rows of
// the summary, and made into segments when somebody asks: a vault may have a million.
type introductions struct {
	Nodes   []ident.PublicKey // that the rows count
	numbers map[ident.PublicKey]uint32
	Entries map[ident.CID]Introduced
}

// Introduced is the rows of one entry's segments: what is counted of them, and where the
// entry's body has put their shards.
//
// Layout: row = segment (32) || size (8) || k (1) || shards (1) || number of a node (4), for each shard
type Introduced struct {
	Rows  []byte // never changed in place
	Count int
	First int64 // number of the first segment in its lane

	traced bool // see IsTraced
}

// End returns the number after the entry's last segment.
func (in Introduced) End() int64 { return in.First + int64(in.Count) }

// Besides counts the entry's segments that are not among some.
func (in Introduced) Besides(segments map[ident.CID]bool) (count int) {
	for rows := in.Rows; len(rows) > 0; {
		var row PlacedRow
		if row, rows = NextRow(rows); !segments[row.Segment] {
			count++
		}
	}
	return count
}

const (
	segmentRow    = 32 + 8 + 1 + 1
	placementSize = 4
	nobody        = ^uint32(0) // holds a shard
)

func newIntroductions() introductions {
	return introductions{numbers: map[ident.PublicKey]uint32{{}: nobody}, Entries: map[ident.CID]Introduced{}}
}

// number returns the number of a node, which is given one.
func (x *introductions) number(node ident.PublicKey) uint32 {
	n, ok := x.numbers[node]
	if !ok {
		n = uint32(len(x.Nodes))
		x.numbers[node], x.Nodes = n, append(x.Nodes, node)
	}
	return n
}

// put notes what an entry introduces, at least one segment, each with its descriptor.
func (x *introductions) put(entry ident.CID, segs []index.Segment) error {
	in := Introduced{Count: len(segs)}
	for i, seg := range segs {
		d, err := erasure.ParseDescriptor(seg.Descriptor)
		if err != nil {
			return err
		}
		if i == 0 {
			in.First = seg.Number
		}
		hash := seg.CID.Hash()
		in.Rows = append(in.Rows, hash[:]...)
		in.Rows = binary.LittleEndian.AppendUint64(in.Rows, d.Size)
		in.Rows = append(in.Rows, byte(d.K), byte(len(seg.Nodes)))
		for _, node := range seg.Nodes {
			in.Rows = binary.LittleEndian.AppendUint32(in.Rows, x.number(node))
		}
	}
	in.Rows = slices.Clip(in.Rows)
	x.Entries[entry] = in
	return nil
}

// PlacedRow is the row of one segment.
type PlacedRow struct {
	Segment ident.CID
	Size    int64
	K       int
	nodes   []byte // numbers of placementSize bytes
}

// NextRow cuts the first row off rows, which are whole.
func NextRow(rows []byte) (PlacedRow, []byte) {
	end := segmentRow + int(rows[segmentRow-1])*placementSize
	return PlacedRow{
		Segment: ident.NewCID(ident.DagCBOR, [32]byte(rows[:32])), Size: int64(binary.LittleEndian.Uint64(rows[32:])),
		K: int(rows[40]), nodes: rows[segmentRow:end],
	}, rows[end:]
}

// Shards returns the n of the segment's code.
func (r PlacedRow) Shards() int { return len(r.nodes) / placementSize }

// at returns the number of the node that a shard was given to.
func (r PlacedRow) at(shard int) uint32 {
	return binary.LittleEndian.Uint32(r.nodes[shard*placementSize:])
}

// Holders writes who holds the shards into held, which is as long, by the numbers that a
// map has given to the nodes.
func (r PlacedRow) Holders(held, numbers []int) {
	for shard := range held {
		held[shard] = custody.Nowhere
		if n := binary.LittleEndian.Uint32(r.nodes[shard*placementSize:]); n != nobody {
			held[shard] = numbers[n]
		}
	}
}

// Get returns what an entry introduces; false if it is not known.
func (x *introductions) Get(l Link) ([]index.Segment, bool) {
	in, ok := x.Entries[l.CID]
	if !ok {
		return nil, false
	}
	out := make([]index.Segment, in.Count)
	rows := in.Rows
	for i := range out {
		var row PlacedRow
		row, rows = NextRow(rows)
		seg := index.Segment{
			CID: row.Segment, Lane: l.Entry.Lane, Entry: l.CID, Number: in.First + int64(i),
			Nodes: make([]ident.PublicKey, row.Shards()), Meta: i == in.Count-1,
		}
		for shard := range seg.Nodes {
			if n := row.at(shard); n != nobody {
				seg.Nodes[shard] = x.Nodes[n]
			}
		}
		out[i] = seg
	}
	return out, true
}

// introducedHead stands before an entry's rows in the summary.
//
// Layout: head = number of the first segment (8) || traced (1)
const introducedHead = 8 + 1

func (in Introduced) appendTo(p []byte) []byte {
	p = append(binary.LittleEndian.AppendUint64(p, uint64(in.First)), 0)
	if in.traced {
		p[len(p)-1] = 1
	}
	return append(p, in.Rows...)
}

// takeIntroduced is the inverse of appendTo, for an entry with so many segments.
func takeIntroduced(p []byte, count, nodes int) (in Introduced, rest []byte, err error) {
	if len(p) < introducedHead {
		return in, nil, errSummary
	}
	in = Introduced{Count: count, First: int64(binary.LittleEndian.Uint64(p)), traced: p[8] == 1}
	in.Rows, rest, err = takeRows(p[introducedHead:], count, nodes)
	return in, rest, err
}

// takeRows cuts the rows of so many segments off p, and checks that nodes has all that they
// count.
func takeRows(p []byte, count int, nodes int) (rows, rest []byte, err error) {
	rest = p
	for range count {
		if len(rest) < segmentRow {
			return nil, nil, errSummary
		}
		shards := int(rest[segmentRow-1])
		rest = rest[segmentRow:]
		if len(rest) < shards*placementSize {
			return nil, nil, errSummary
		}
		for range shards {
			if n := binary.LittleEndian.Uint32(rest); n != nobody && int64(n) >= int64(nodes) {
				return nil, nil, errSummary
			}
			rest = rest[placementSize:]
		}
	}
	size := len(p) - len(rest)
	return p[:size:size], rest, nil
}

// IntroducesAny reports whether one of some segments is among an entry's.
func (in Introduced) IntroducesAny(wanted map[ident.CID]bool) bool {
	for rows := in.Rows; len(rows) > 0; {
		var row PlacedRow
		if row, rows = NextRow(rows); wanted[row.Segment] {
			return true
		}
	}
	return false
}

// SegmentsOf turns an entry's body into the index's form; first is the number of its
// first segment in the lane.
func (h *History) SegmentsOf(l Link, b ledger.SnapshotBody, first int64) ([]index.Segment, error) {
	var nodes []ident.PublicKey
	for _, signed := range b.Holders {
		c, err := h.certificates.verify(signed)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, c.Node)
		h.Holders.Know(index.Holder{Node: c.Node, Operator: c.Operator, Zone: c.Zone, Name: c.Name, Serial: c.Serial})
	}
	var out []index.Segment
	for i, n := range b.Segments {
		seg := index.Segment{
			CID: ident.SumDagCBOR(n.Descriptor), Lane: l.Entry.Lane, Entry: l.CID, Number: first + int64(i),
			Descriptor: n.Descriptor, Nodes: make([]ident.PublicKey, len(n.Placement)), Meta: i == len(b.Segments)-1,
		}
		for shard, at := range n.Placement {
			if int(at) < len(nodes) {
				seg.Nodes[shard] = nodes[at]
			}
		}
		out = append(out, seg)
	}
	return out, nil
}
