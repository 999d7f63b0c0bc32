package journal

import (
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
)

// Seat is the holder of one row. The zero Seat holds nothing.
type Seat struct {
	Node     ident.PublicKey `cbor:"node,omitzero"`
	Operator ident.PublicKey `cbor:"operator,omitzero"`
}

// Seating says where logs are written, and by which numbers they are judged.
type Seating struct {
	K      int    `cbor:"k"`
	Faults int    `cbor:"f"`     // operators that may lie
	Seats  []Seat `cbor:"seats"` // one for each row
}

// Code returns the code of the logs.
func (s Seating) Code() erasure.Code { return erasure.Code{K: s.K, N: len(s.Seats)} }

// Valid reports whether the rules can be applied to s.
func (s Seating) Valid() bool {
	return s.Code().Valid() && s.Faults >= 0 && s.Faults <= erasure.MaxShards
}

// Equal reports whether both say the same.
func (s Seating) Equal(o Seating) bool {
	return s.K == o.K && s.Faults == o.Faults && slices.Equal(s.Seats, o.Seats)
}

// margin is m, the number of operators whose loss a durable record survives.
func (s Seating) margin() int { return max(s.Faults, 1) }

// Enough reports whether a record is safe on these rows.
//
// SPEC: A set of rows is **enough** if k of them remain without any m operators.
func (s Seating) Enough(has func(row int) bool) bool { return s.remaining(has, 0, s.margin()) >= s.K }

// Tolerant reports whether writing and restarting go on while any m operators are away.
func (s Seating) Tolerant() bool {
	return s.K > s.Faults && s.remaining(func(int) bool { return true }, 0, 2*s.margin()) >= s.K
}

// remaining returns how many rows are left without the lost operators that have most, if all rows of the best
// choice of added operators are added first.
//
// The sum of all but the m largest counts is the maximum, over every level, of the counts cut off at that level,
// less m times the level. For one level the best operators to add are those that gain most.
func (s Seating) remaining(has func(row int) bool, added, lost int) (best int) {
	type share struct {
		operator  ident.PublicKey
		has, most int
	}
	shares, top := make([]share, 0, 16), 0
	for row, seat := range s.Seats {
		if seat.Node.IsZero() {
			continue
		}
		i := slices.IndexFunc(shares, func(o share) bool { return o.operator == seat.Operator })
		if i < 0 {
			i, shares = len(shares), append(shares, share{operator: seat.Operator})
		}
		if has(row) {
			shares[i].has++
		}
		shares[i].most++
		top = max(top, shares[i].most)
	}
	for level := 1; level <= top; level++ {
		sum, gains := -lost*level, make([]int, 0, 16)
		for _, o := range shares {
			sum += min(o.has, level)
			gains = append(gains, min(o.most, level)-min(o.has, level))
		}
		slices.Sort(gains)
		for _, gain := range gains[max(0, len(gains)-added):] {
			sum += gain
		}
		best = max(best, sum)
	}
	return best
}

// Answer is what a fenced seat says about the end of the chain.
type Answer uint8

// The answers of a seat.
const (
	Unheard Answer = iota
	Ends           // it has nothing behind the last record that decodes
	GoesOn         // it shows more bytes
)

// Verdict says whether the chain may be cut behind its last record that decodes. A greater one is safer.
type Verdict uint8

// The verdicts on a cut.
const (
	Undecided Verdict = iota // the old writer may go on, or too much may be hidden
	Doubtful                 // nothing acknowledged is lost if at most m operators are unheard or faulty in all
	Certain                  // nothing acknowledged is lost if at most m operators are faulty
)

// Judge decides on a cut by the answer of each row.
func (s Seating) Judge(answer func(row int) Answer) Verdict {
	// SPEC: The cut is **certain** if the rows that go on, the unheard rows and the rows of any m operators are not enough.
	if s.remaining(func(row int) bool { return answer(row) != Ends }, s.margin(), s.margin()) < s.K {
		return Certain
	}
	unheard := func(row int) bool { return answer(row) == Unheard }
	// SPEC: The fence **holds** if the unheard rows and the rows of any f operators are not enough.
	if s.remaining(unheard, s.Faults, s.margin()) < s.K && s.operators(unheard) <= s.margin() {
		return Doubtful
	}
	return Undecided
}

// operators counts the operators that have any of these rows.
func (s Seating) operators(has func(row int) bool) int {
	var found []ident.PublicKey
	for row, seat := range s.Seats {
		if !seat.Node.IsZero() && has(row) && !slices.Contains(found, seat.Operator) {
			found = append(found, seat.Operator)
		}
	}
	return len(found)
}
