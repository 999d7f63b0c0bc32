package repair

import (
	"slices"
	"time"

	"holdfast/ledger/custody"
	"holdfast/placement"
)

// This file holds the rule of which shards are lost.
//
// SPEC: Endangered segments are repaired after a tenth of the grace, even during an
// announced absence.
//
// SPEC: Unconfirmed silence counts only for endangered segments, after seven times the
// grace, until they are out of danger.

const (
	// hurry is what part of the grace an endangered segment waits, and one whose shards
	// have never had a holder and can go only beyond the zone limit.
	hurry = 10

	// split is how many times the grace a silence lasts that too few members confirm.
	split = 7
)

// finding is what is known of one segment's rows.
type finding struct {
	live    []int // rows that are there, of holders that answer; those that stay
	leaving []int // rows that are there, of holders that leave
	doubt   []int // rows of holders that are waited for
	lost    []int
}

// whole reports whether nothing is to be done.
func (f finding) whole() bool { return len(f.lost)+len(f.leaving)+len(f.doubt) == 0 }

// there is how many rows can be read now.
func (f finding) there() int { return len(f.live) + len(f.leaving) }

// judge sorts a segment's rows; of one that is whole it lists none. The lists are used
// again by the next call.
func (p *planner) judge(s custody.Segment) finding {
	f := finding{p.f.live[:0], p.f.leaving[:0], p.f.doubt[:0], p.f.lost[:0]}
	var missing []int
	if p.Missing != nil {
		missing = p.Missing(s.CID)
	}
	if len(missing) == 0 && p.well(s) {
		return f
	}
	silent := p.silent[:0] // the holders of the rows in doubt
	withheld := false      // perhaps, one that has to leave
	for row, h := range s.Held {
		switch {
		case h == custody.Nowhere:
			f.lost = append(f.lost, row)
		case slices.Contains(missing, row):
			f.lost = append(f.lost, row)
		case p.condition[h].Silent > 0:
			f.doubt = append(f.doubt, row)
			silent = append(silent, p.condition[h])
		case p.condition[h].Leaving:
			f.leaving = append(f.leaving, row)
			withheld = withheld || p.Withheld != nil
		default:
			f.live = append(f.live, row)
		}
	}
	if len(f.doubt) > 0 {
		f.settle(silent, p.Grace, placement.Endangered(s.Code, f.there()))
	}
	if withheld && !p.ill(s) {
		f.withhold(p.Withheld(s.CID), s.Code.K)
	}
	p.f, p.silent = f, silent
	return f
}

// withhold counts rows that were to be copied, and cannot be, as lost, where the others
// are enough to rebuild them. Where they are not, copies are tried again.
func (f *finding) withhold(rows []int, k int) {
	isWithheld := func(row int) bool { return slices.Contains(rows, row) }
	stay := slices.DeleteFunc(slices.Clone(f.leaving), isWithheld)
	if len(stay) == len(f.leaving) || len(f.live)+len(stay) < k {
		return
	}
	for _, row := range f.leaving {
		if isWithheld(row) {
			f.lost = append(f.lost, row)
		}
	}
	f.leaving = append(f.leaving[:0], stay...)
	slices.Sort(f.lost)
}

// well reports whether every holder answers and stays. It is what most segments are.
func (p *planner) well(s custody.Segment) bool {
	for _, h := range s.Held {
		if h == custody.Nowhere || !p.fine[h] {
			return false
		}
	}
	return true
}

// isLost reports whether a holder has been silent for so long that its rows are lost. Where
// a segment is in danger no announced absence prolongs the grace, and it is short. A removed holder has
// none: it could stay suspect for ever, and its rows have to leave in any case.
func (c Condition) isLost(grace time.Duration, danger bool) bool {
	if c.Removed {
		return true
	}
	if c.Unconfirmed {
		return danger && (c.Silent == Forever || c.Silent/split >= grace)
	}
	return c.Overdue(grace, danger) >= 0
}

// Overdue is for how long a holder has been silent beyond what it is waited for; below 0 it
// still is.
func (c Condition) Overdue(grace time.Duration, danger bool) time.Duration {
	over := c.Silent - c.Excused - grace
	if danger {
		over = max(over, c.Silent-grace/hurry)
	}
	return over
}

// settle counts rows whose holders have been silent for too long as lost.
func (f *finding) settle(silent []Condition, grace time.Duration, danger bool) {
	doubt := f.doubt[:0]
	for i, row := range f.doubt {
		if silent[i].isLost(grace, danger) {
			f.lost = append(f.lost, row)
		} else {
			doubt = append(doubt, row)
		}
	}
	f.doubt = doubt
}
