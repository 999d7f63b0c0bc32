package margin

import "holdfast/ledger"

// WithLog lowers a report to the margin of a bucket's log that was written under a charter, is in no commit, and has
// lost so many of its seats for longer than the grace.
func (r Report) WithLog(then ledger.Charter, lost int) Report {
	v, seats := Vault{Charter: then}, min(then.Operators(), then.Coded().N)
	left := v.ofNewData(seats - lost)
	level := levelOf(left, v.ofNewData(seats))
	if level == Whole {
		return r
	}
	r.DataGoneAfter = min(r.DataGoneAfter, left)
	if !r.Level.NeedsPerson() && !r.LacksQuorum() {
		r.Mend = AskStatus // only the owner's machine can read where the rows are
	}
	if r.Level != Critical {
		r.Level = level
	}
	return r
}
