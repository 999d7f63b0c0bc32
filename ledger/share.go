package ledger

import "holdfast/erasure"

// Share returns how many shards of a segment of a code an operator may hold by later
// placements: an even share among the fewest operators that were admitted since a charter
// first had that code.
//
// SPEC: operators who join take no shards from existing holders.
func (c Chain) Share(code erasure.Code) int {
	fewest, begun := 0, false
	for i := range c.steps {
		if s := &c.steps[i]; !begun && s.charter.Code == Code(code) {
			fewest, begun = s.operators, true
		} else if fewest == 0 || s.operators < fewest {
			fewest = s.operators
		}
	}
	return code.Share(fewest)
}
