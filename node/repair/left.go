package repair

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/placement"
)

// This file holds the rule of whose turn it is to take a shard over.
//
// The operator to whom an honest steward would give the shard, by what this member
// knows; and one more in the order of placement.MayTake with each turn that has passed since the
// shard was lost, and each tenth of the grace that the segment has been in danger. So an operator who does not
// answer, or about whom members disagree, delays a repair and stops none.

// laterTurn is how many graces each turn after the first lasts. Turns also pass while a shard only
// waits for a steward, and each lets one more operator sign for it. They do not wait for the progress of
// repairs: an operator could feign that for ever with the shards of its own first turns.
const laterTurn = 4

// Judge says of single segments which of their shards an operator may take over, by the same
// rules as Plan. Of a View it takes Custody, Condition, Missing, Since, Candidates, Partial and Grace.
// It is for one goroutine.
type Judge struct{ planner *planner }

// NewJudge makes a Judge.
func NewJudge(v View) *Judge { return &Judge{newPlanner(v)} }

// Left lists the rows of a segment that their holders have lost, are to leave or offer, and those
// that nobody holds, as far as it is an operator's turn to take them over. Of a holder that
// the view does not know nothing is said. The zero operator gets all such rows.
func (j *Judge) Left(s custody.Segment, by ident.PublicKey) (rows []int) {
	p := j.planner
	for _, h := range s.Held {
		for h >= len(p.condition) {
			p.condition, p.fine, p.at = append(p.condition, Condition{}), append(p.fine, true), append(p.at, placement.None)
		}
	}
	f := p.judge(s)
	switch {
	case f.whole() && by.IsZero():
		return p.offered(s)
	case f.whole():
		return p.handedTo(s, by)
	case by.IsZero():
		return slices.Concat(f.lost, f.leaving)
	}
	placed := p.placed(s)
	for _, free := range [][]int{f.lost, f.leaving} {
		for _, row := range free {
			if placement.MayTake(s.CID.Hash(), s.Code, p.nodes, placed, free, row, by, p.turns(s, f, row)) {
				rows = append(rows, row)
			}
		}
	}
	return rows
}

// turns is how many operators have had time to take a row before the next one may. Liars can endanger a
// segment by a moment of silence, so short turns never reach back to when no steward had to hurry.
//
// SPEC: Members accept a second candidate three quarters of the grace after they found the loss, and one
// more for every three graces after that. From when a segment is endangered, they add one for every 3/40 of the grace.
func (p *planner) turns(s custody.Segment, f finding, row int) int {
	short := p.Grace / hurry
	if p.Since == nil || short <= 0 {
		return 0
	}
	n := (max(p.Since(s, row, false), 0)/p.Grace + laterTurn - 1) / laterTurn
	if placement.Endangered(s.Code, f.there()) {
		n = min(n+p.endangeredFor(s, f)/short, max(p.Since(s, row, true), 0)/short)
	}
	return int(min(n, time.Duration(len(p.takes))))
}

// endangeredFor is how long an endangered segment has been so.
func (p *planner) endangeredFor(s custody.Segment, f finding) time.Duration {
	var absent []time.Duration
	for _, row := range slices.Concat(f.doubt, f.lost) {
		var d time.Duration
		if h := s.Held[row]; h != custody.Nowhere {
			d = p.condition[h].Silent
		}
		if slices.Contains(f.lost, row) {
			d = max(d, p.Since(s, row, true))
		}
		absent = append(absent, d)
	}
	slices.Sort(absent)
	for i, d := range absent { // back in time, until enough rows are there
		if !placement.Endangered(s.Code, f.there()+i+1) {
			return d
		}
	}
	return Forever // its code has no safer state
}
