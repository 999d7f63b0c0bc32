package longpast

import (
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// Encode returns the rule as a charter has it.
func (r Rule) Encode() ledger.Raw { return wire.MustEncode(r) }

// Stated returns the rule that one charter names. Members do not check it, so it may be malformed.
func Stated(c ledger.Charter) (r Rule, ok bool) {
	if !c.Upgraded() || c.LongPast.IsZero() || wire.Decode(c.LongPast, &r) != nil || r.Check() != nil {
		return Rule{}, false
	}
	return r, true
}

// Of returns the rule in force.
func Of(chain ledger.Chain) Rule {
	r, _ := inForce(chain.Since(chain.ID()))
	return r
}

// inForce also returns the number of the charter since which the rule has been the same. Earlier programs drop the key
// from each charter that they make.
//
// SPEC: A charter without a valid `past` has the rule of the charter before it.
func inForce(charters []ledger.Charter) (r Rule, since int64) {
	for _, c := range charters {
		if stated, ok := Stated(c); ok && stated != r {
			r, since = stated, c.Number
		}
	}
	return r, since
}
