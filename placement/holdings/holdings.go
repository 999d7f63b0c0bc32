package holdings

import (
	"iter"
	"maps"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/placement"
)

// Knowledge says how it is known that a place has some data. The values are ordered from the best to the worst.
type Knowledge uint8

// The kinds of knowledge. Only what is Proved adds to a margin, and only what is Gone counts as lost.
const (
	Proved     Knowledge = iota // the place has shown it just now
	Remembered                  // a list or an earlier run says so
	Unknown                     // the place is away or cannot say, and may have it
	Gone                        // the place does not have it
)

// Row is one shard of a segment, or one row of an open log.
type Row struct {
	Node, Operator ident.PublicKey // zero if it was never placed
	Knowledge      Knowledge
}

// Log is an open log of the buckets: acknowledged writes that are in no segment yet.
type Log struct {
	K    int
	Rows []Row
}

// Holdings is what the nodes hold of one vault at one moment. A shard is Proved until something else is noted.
type Holdings struct {
	Rule Rule
	Logs []Log
	// Receivers are the nodes that may be given shards. One that is away or leaves has no Weight, and a full one no Space.
	Receivers []placement.Candidate

	custody *custody.Map
	holders []Knowledge               // by their numbers in the map
	shards  map[ident.CID][]Knowledge // by segment and index; the lists end at the last note
}

// New returns the holdings that the ledger describes. The map must not change afterwards.
func New(m *custody.Map, r Rule) *Holdings {
	return &Holdings{Rule: r, custody: m, holders: make([]Knowledge, len(m.Holders())), shards: map[ident.CID][]Knowledge{}}
}

// Custody returns the map that New was given.
func (h *Holdings) Custody() *custody.Map { return h.custody }

// NoteHolder notes what is known of all shards of a holder, by its number in the map. Of several notes the worst counts.
func (h *Holdings) NoteHolder(number int, k Knowledge) { h.holders[number] = max(h.holders[number], k) }

// NoteShard notes what is known of one shard. Of several notes the worst counts.
func (h *Holdings) NoteShard(sh custody.Shard, k Knowledge) {
	notes := h.shards[sh.Segment]
	for len(notes) <= sh.Index {
		notes = append(notes, Proved)
	}
	notes[sh.Index] = max(notes[sh.Index], k)
	h.shards[sh.Segment] = notes
}

// Missing returns the shards of which the knowledge is k or worse, for the arithmetic of package custody.
func (h *Holdings) Missing(k Knowledge) *custody.Loss {
	loss := h.custody.Loss()
	for number, known := range h.holders {
		if known >= k {
			loss.Holder(number)
		}
	}
	for id, notes := range h.shards {
		for index, known := range notes {
			if known >= k {
				loss.Shard(id, index)
			}
		}
	}
	return loss
}

// After returns the holdings that would be left if some nodes were destroyed.
func (h *Holdings) After(nodes ...ident.PublicKey) *Holdings {
	after := *h
	after.holders, after.shards = slices.Clone(h.holders), maps.Clone(h.shards)
	for id, notes := range after.shards {
		after.shards[id] = slices.Clone(notes)
	}
	for number, holder := range h.custody.Holders() {
		if slices.Contains(nodes, holder.Node) {
			after.holders[number] = Gone
		}
	}
	after.Logs = nil
	for _, l := range h.Logs {
		after.Logs = append(after.Logs, Log{l.K, without(l.Rows, nodes)})
	}
	after.Receivers = slices.Clone(h.Receivers)
	for i, c := range after.Receivers {
		if slices.Contains(nodes, c.Node) {
			after.Receivers[i].Weight = 0
		}
	}
	return &after
}

func without(rows []Row, nodes []ident.PublicKey) []Row {
	rows = slices.Clone(rows)
	for i, row := range rows {
		if slices.Contains(nodes, row.Node) {
			rows[i].Knowledge = Gone
		}
	}
	return rows
}

// short yields the segments with a shard of which the knowledge is k or worse. The rows are valid until the next one.
func (h *Holdings) short(k Knowledge) iter.Seq2[custody.Segment, []Row] {
	return func(yield func(custody.Segment, []Row) bool) {
		var room [erasure.MaxShards]Row
		for s := range h.custody.All() {
			if rows := h.rowsOf(s, room[:0]); count(rows, k) < len(rows) && !yield(s, rows) {
				return
			}
		}
	}
}

// rowsOf appends the rows of a segment.
func (h *Holdings) rowsOf(s custody.Segment, rows []Row) []Row {
	notes, holders := h.shards[s.CID], h.custody.Holders()
	for index, number := range s.Held {
		row := Row{Knowledge: Gone}
		if number != custody.Nowhere {
			row = Row{holders[number].Node, holders[number].Operator, h.holders[number]}
		}
		if index < len(notes) {
			row.Knowledge = max(row.Knowledge, notes[index])
		}
		rows = append(rows, row)
	}
	return rows
}

// count returns of how many rows the knowledge is better than k.
func count(rows []Row, k Knowledge) (n int) {
	for _, row := range rows {
		if row.Knowledge < k {
			n++
		}
	}
	return n
}
