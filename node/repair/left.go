package repair

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p/placement"
)

// This file holds the rule of whose turn it is to take a shard over.
//
// The operator to whom an honest steward would give the shard, by what this member
// knows; and one more in the order of placement.MayTake with each grace that the shard has
// been lost, or each tenth of it where the segment is in danger. So an operator who does not
// answer, or about whom members disagree, delays a repair and stops none.

// Judge says of single segments which of their shards an operator may take over, by the same
// rules as Plan. Of a View it takes Custody, Condition, Missing, Since, Candidates and Grace.
// It is for one goroutine.
type Judge struct{ planner *planner }

// NewJudge makes a Judge.
func NewJudge(v View) *Judge { return &Judge{newPlanner(v)} }

// Left lists the rows of a segment that their holders have lost, or are to leave, and those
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
	if len(f.lost)+len(f.leaving) == 0 {
		return nil
	}
	if by.IsZero() {
		return slices.Concat(f.lost, f.leaving)
	}
	placed, danger := p.placed(s), placement.Endangered(s.Code, f.there())
	for _, free := range [][]int{f.lost, f.leaving} {
		for _, row := range free {
			if placement.MayTake(s.CID.Hash(), s.Code, p.nodes, placed, free, row, by, p.turns(s, row, danger)) {
				rows = append(rows, row)
			}
		}
	}
	return rows
}

// turns is how many operators have had time to take a row before the next one may.
func (p *planner) turns(s custody.Segment, row int, danger bool) int {
	wait := p.Grace
	if danger {
		wait /= hurry
	}
	if p.Since == nil || wait <= 0 {
		return 0
	}
	return int(min(max(p.Since(s, row, danger), 0)/wait, time.Duration(len(p.takes))))
}
