package index

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/ident"
)

// This file counts moves shard by shard. Tell needs members to show one and the same receipt, and a
// liar can give each of them another that says the same.

// MaxShown is for how many shards one member's receipt is remembered, whatever the others show.
const MaxShown = 1 << 18

const (
	keyShown       = "shown/"   // and segment, shard, operator -> a row for each member
	keyShownBy     = "shownby/" // and a member -> how many rows it has
	keyShownCursor = "shownto/" // and a member -> Cursor
	shownRow       = 32 + 32 + 8 + ident.CIDSize
)

// shownMove is the newest move that a member has shown for one shard and operator.
type shownMove struct {
	by ident.PublicKey
	Move
}

// Waiting reports whether a member has told receipts that too few others count, and how far its
// moves have been counted by shard.
func (x *Index) Waiting(member ident.PublicKey) (waiting bool, at Cursor, err error) {
	err = x.view(func(t tx) {
		waiting, at = toldBy(t, member) > 0, getCursor(t, keyShownCursor+string(member[:]))
	})
	if err != nil {
		return false, Cursor{}, fmt.Errorf("read the progress of shard moves: %w", err)
	}
	return waiting, at, nil
}

// Show notes moves that one of the members counts, and how far it has shown them. It returns the moves that
// follow: where need members put a shard on one node, the oldest of their newest receipts. So if one
// of them is honest, no move is newer than what an honest member counts. The caller adds them by AddMoves.
// If full is true, some found no room and have to be shown again.
func (x *Index) Show(member ident.PublicKey, members []ident.PublicKey, moves []Move, need int) (agreed []Move, full bool, err error) {
	write := func(t tx) error {
		agreed, full = nil, false
		counter := keyShownBy + string(member[:])
		rows, most := getCount(t, counter), mostShown(t, member, members, need)
		for _, m := range moves {
			key := keyShown + string(m.Segment.Bytes()) + string([]byte{byte(m.Shard)}) + string(m.Operator[:])
			p, _ := get(t, tableState, key)
			all := decodeShown(m, p)
			switch i := slices.IndexFunc(all, func(s shownMove) bool { return s.by == member }); {
			case i < 0 && len(p) == 0 && rows >= most: // one without room still completes what others have shown
				full = true
				continue
			case i < 0:
				all, rows = append(all, shownMove{member, m}), rows+1
			case m.newer(all[i].Move):
				all[i].Move = m
			}
			if err := put(t, tableState, key, encodeShown(all)); err != nil {
				return err
			}
			all = slices.DeleteFunc(all, func(s shownMove) bool { return s.Node != m.Node || !slices.Contains(members, s.by) })
			if len(all) >= need {
				slices.SortFunc(all, func(a, b shownMove) int { return b.compare(a.Move) })
				agreed = append(agreed, all[need-1].Move)
			}
		}
		return putCount(t, counter, rows)
	}
	if err := again(func() error { return x.update(write) }); err != nil {
		return nil, false, fmt.Errorf("save the sources of shard moves: %w", err)
	}
	return agreed, full, nil
}

// mostShown returns how many rows a member may have. In a large vault a liar can make honest members
// need any number, so the limit grows with what need-1 others have: liars alone cannot raise it.
//
// SPEC: A client compares differing receipts for 262,144 shards of each member, plus twice as many as f others each have
func mostShown(t tx, member ident.PublicKey, members []ident.PublicKey, need int) int {
	var rows []int
	for _, other := range members {
		if other != member {
			rows = append(rows, min(getCount(t, keyShownBy+string(other[:])), 1<<28)) // no overflow in 32 bits
		}
	}
	if need < 2 || len(rows) < need-1 {
		return MaxShown
	}
	slices.Sort(rows)
	return MaxShown + 2*rows[len(rows)-(need-1)]
}

// Shown notes how far a member's moves have been counted by shard.
func (x *Index) Shown(member ident.PublicKey, at Cursor) error {
	write := func(t tx) error { return put(t, tableState, keyShownCursor+string(member[:]), at.encode()) }
	if err := again(func() error { return x.update(write) }); err != nil {
		return fmt.Errorf("save the progress of shard moves: %w", err)
	}
	return nil
}

// Unconfirmed returns the moves of a segment that members have shown by receipts that too few others count.
func (x *Index) Unconfirmed(segment ident.CID) (moves []Move, err error) {
	prefix := keyShown + string(segment.Bytes())
	err = x.view(func(t tx) {
		scan(t, tableState, prefix, func(key string, p []byte) bool {
			rest, ok := strings.CutPrefix(key, prefix)
			if ok && len(rest) == 1+len(ident.PublicKey{}) {
				for _, s := range decodeShown(Move{Segment: segment, Shard: int(rest[0]), Operator: ident.PublicKey([]byte(rest[1:]))}, p) {
					moves = append(moves, s.Move)
				}
			}
			return ok
		})
	})
	if err != nil {
		return nil, fmt.Errorf("look up unconfirmed moves of segment %v: %w", segment, err)
	}
	return moves, nil
}

func encodeShown(all []shownMove) []byte {
	p := make([]byte, 0, len(all)*shownRow)
	for _, s := range all {
		p = append(append(p, s.by[:]...), s.Node[:]...)
		p = append(binary.LittleEndian.AppendUint64(p, uint64(s.Time)), s.Receipt.Bytes()...)
	}
	return p
}

// decodeShown reads the rows for the shard and operator of m.
func decodeShown(m Move, p []byte) (all []shownMove) {
	for ; len(p) >= shownRow; p = p[shownRow:] {
		receipt, err := ident.CIDFromBytes(p[72:shownRow])
		if err != nil {
			return nil
		}
		m.Node, m.Time, m.Receipt = ident.PublicKey(p[32:]), int64(binary.LittleEndian.Uint64(p[64:])), receipt
		all = append(all, shownMove{ident.PublicKey(p), m})
	}
	return all
}
