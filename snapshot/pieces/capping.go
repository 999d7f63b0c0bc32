package pieces

import (
	"cmp"
	"slices"

	"holdfast/internal/ident"
)

// This file holds the rule of how widely a snapshot's pieces may be scattered. A reader fetches their segments whole,
// so their unused bytes and their number are what a restore pays.

const (
	// SegmentSize bounds the plaintext of a segment of pieces.
	SegmentSize = 8 << 20

	// See mostSegments.
	fewSegments, manySegments = 8, 64
	bytesPerSegment           = 4 << 20
	listRow                   = 36 // of a piece, in its file's list of chunks
)

// use says how much of an earlier segment a snapshot's pieces take, in stored bytes.
type use struct {
	segment    ident.CID
	size, used int64
	read       int64 // of used, by the databases that were read
}

// unused returns the share of the unused bytes that falls to the databases which were read.
func (u use) unused() int64 { return max(0, u.size-u.used) * u.read / max(1, u.used) }

// mostSegments returns in how many segments of that total size a snapshot may have its pieces. With each segment it keeps
// the metadata of that night, and so an outdated list of all pieces.
func mostSegments(size, stored int64, pieces int) int64 {
	affordable := stored / 2 / max(1, int64(pieces)*listRow)
	return min(max(affordable, fewSegments), manySegments) + size/bytesPerSegment
}

// emptiest returns the segments that the next backup avoids. Stored is the stored size of the databases that were read.
//
// SPEC: After a backup, the emptiest segments of its pieces are named until the unused bytes of the others are at most half of the databases' stored size.
func emptiest(uses []use, stored int64, pieces int) (named []ident.CID) {
	slices.SortFunc(uses, func(a, b use) int {
		return cmp.Or(cmp.Compare(a.used*b.size, b.used*a.size), a.segment.Compare(b.segment))
	})
	var unused, size int64
	for _, u := range uses {
		unused, size = unused+u.unused(), size+u.size
	}
	for ; unused > stored/2; uses = uses[1:] {
		named, unused = append(named, uses[0].segment), unused-uses[0].unused()
	}
	// Of too many segments, those go that cost least to store again.
	slices.SortStableFunc(uses, func(a, b use) int { return cmp.Compare(a.used, b.used) })
	for ; int64(len(uses)) > mostSegments(size, stored, pieces); uses = uses[1:] {
		named = append(named, uses[0].segment)
	}
	return named
}

// avoided returns the list for the next note. Segments that were named earlier stay in it: a database that has not
// changed was not read, and still uses them.
func avoided(named, earlier []ident.CID) []ident.CID {
	all := slices.Concat(named, earlier)
	return all[:min(len(all), mostAvoided)]
}
