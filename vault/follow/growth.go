package follow

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/store/seats"
)

// This file holds the rule of when a store's owner is led to a network. With fewer others, the vault would still be lost
// or stuck without his machine, and an off-site copy serves him better.

// EnoughOthers is how many other operators keep a vault readable and writable without the store's machine.
const EnoughOthers = seats.Count - 1

// Growth is what the handovers that are due would achieve. It is zero if none is due.
type Growth struct {
	Others  int  // operators outside the store that have a seat, or could take one
	Advised bool // the plan hands a seat over, and EnoughOthers then have one
	Idle    bool // the plan hands a seat over, and that protects nothing: see ProtectsNothing
}

func (p *planner) growth(steps []Step) Growth {
	offered := len(slices.DeleteFunc(slices.Clone(p.due), func(i Item) bool { return i.Kind != HandsOver }))
	if offered == 0 {
		return Growth{}
	}
	var leaving []ident.PublicKey
	for _, s := range steps {
		if s.Action == Replace && s.Taken() {
			leaving = append(leaving, s.Key)
		}
	}
	ch := p.Chain.Current()
	handsOver := slices.ContainsFunc(steps, func(s Step) bool { return s.Kind == HandsOver && s.Taken() })
	return Growth{
		Others:  othersAfter(ch, nil) + offered,
		Advised: handsOver && othersAfter(ch, leaving) >= EnoughOthers,
		Idle:    handsOver && ProtectsNothing(p.Chain, leaving),
	}
}

// ProtectsNothing reports whether other operators take the place of some members, a store's seat among them, and the
// data would still be lost with that store's machine.
func ProtectsNothing(chain ledger.Chain, replaced []ident.PublicKey) bool {
	ch := chain.Current()
	others := othersAfter(ch, replaced)
	return others > othersAfter(ch, nil) && others*chain.Share(ch.Coded()) < ch.Coded().K
}

// othersAfter counts the members outside a store, once other operators have replaced some members.
func othersAfter(ch ledger.Charter, replaced []ident.PublicKey) (n int) {
	for _, m := range ch.Members {
		if _, own := seats.ParseZone(m.Zone); !own || slices.Contains(replaced, m.Operator) {
			n++
		}
	}
	return n
}
