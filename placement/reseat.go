package placement

import (
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
)

// This file holds the rule by which a placement that serves many segments in turn follows the nodes' space.

// LeaveFull returns a placement without the nodes that take nothing more, as far as others can have their rows
// by the rules of Choose.
func LeaveFull(seed [32]byte, code erasure.Code, nodes []Candidate, placed []int) []int {
	isFull := func(i int) bool { return i != None && !nodes[i].Takes() }
	next := slices.Clone(placed)
	for row, i := range placed {
		if isFull(i) {
			redraw(seed, code, nodes, next, row)
		}
	}
	if !slices.ContainsFunc(next, isFull) {
		return next
	}
	// The zone limit may allow a move only together with another one in the opposite direction.
	if whole, err := Choose(seed, 0, code, nodes); err == nil {
		return whole
	}
	return next
}

// Exchange returns a placement in which one row has been drawn again. Its present holder takes part in the draw.
func Exchange(seed [32]byte, code erasure.Code, nodes []Candidate, placed []int) []int {
	next := slices.Clone(placed)
	row := lots{seed, 0}.number(lotRow, ident.PublicKey{}) % uint64(len(placed))
	redraw(seed, code, nodes, next, int(row))
	return next
}

// redraw gives a row to its best spare, if it has one.
func redraw(seed [32]byte, code erasure.Code, nodes []Candidate, placed []int, row int) {
	if spares := Spares(seed, 0, code, nodes, placed, row); len(spares) > 0 {
		placed[row] = spares[0]
	}
}
