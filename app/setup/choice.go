package setup

import (
	"fmt"
	"slices"

	"holdfast/internal/visible"
	"holdfast/vault/holders"
)

// ChooseOperators chooses from the offer those that the request names, or else all, as far as they take data.
func (p *Plan) ChooseOperators() error {
	wanted := map[string]bool{}
	for _, ref := range p.Operators {
		op, err := p.Offer.Find(ref)
		if err != nil {
			return refuse(UnknownOperator, err)
		}
		wanted[op.Key.String()] = true
	}
	p.Chosen = slices.DeleteFunc(slices.Clone(p.Offer.Operators), func(op Operator) bool {
		isUnwanted := len(wanted) > 0 && !wanted[op.Key.String()]
		return op.Obstacle != "" || isUnwanted
	})
	if len(wanted) == 0 {
		p.Chosen = WithFewerSeats(p.Chosen)
	}
	return nil
}

// IsChosen reports whether an operator will store the new vault.
func (p *Plan) IsChosen(op Operator) bool {
	return slices.ContainsFunc(p.Chosen, func(c Operator) bool { return c.Key == op.Key })
}

// IsNewKey reports whether the vault before a move did not have an operator.
func (p *Plan) IsNewKey(op Operator) bool {
	return p.Replaced != nil && !p.Replaced.Admits(op.Key)
}

// LeaveOut takes from the chosen the operator that a whole answer names, or else those that its words name. It changes
// nothing if one of them is unknown.
func (p *Plan) LeaveOut(answer string, words []string) error {
	if _, err := p.findOperator(answer); err == nil { // a name may have spaces
		words = []string{answer}
	}
	kept := slices.Clone(p.Chosen)
	for _, ref := range words {
		named, err := p.findOperator(ref)
		if err != nil {
			return err
		}
		kept = slices.DeleteFunc(kept, func(op Operator) bool { return op.Key == named.Key })
	}
	p.Chosen = kept
	return nil
}

// findOperator prefers the chosen: a shop that has joined again has the name of its lost machine.
func (p *Plan) findOperator(ref string) (Operator, error) {
	if op, err := (Offer{Operators: p.Chosen}).Find(ref); err == nil {
		return op, nil
	}
	return p.Offer.Find(ref)
}

// CheckEnough refuses to go on without an operator that the request names, since the first charter is hard to change.
// It also refuses too few operators. Only AllowFew lifts that.
func (p *Plan) CheckEnough() error {
	for _, ref := range p.Operators {
		if op, err := p.Offer.Find(ref); err == nil && !p.IsChosen(op) {
			return refuse(OperatorAway, fmt.Errorf("no vault was created: operator %s cannot take data now", visible.Name(op.Name)))
		}
	}
	count, why := len(p.Chosen), TooFewOperators
	isPossible := count >= 2
	isAllowed := isPossible && p.AllowFew
	switch {
	case count >= EnoughOperators, isAllowed:
		return nil
	case isPossible:
		why = FewOperators
	}
	return refuse(why, fmt.Errorf("no vault was created: it needs %d operators, and would have %d", EnoughOperators, count))
}

// Missed returns the operators of a closed network that a new vault lacks although the owner has not refused them.
// A lost machine whose shop has joined again is not one of them. Wanted are those that were chosen before the creation began.
func (p *Plan) Missed(wanted []Operator) (missed []Operator) {
	if !p.Offer.Closed {
		return nil
	}
	for _, op := range p.Offer.Operators {
		refused := op.Obstacle == "" && !slices.ContainsFunc(wanted, func(w Operator) bool { return w.Key == op.Key })
		isSucceeded := op.Silent() && slices.ContainsFunc(p.Chosen, func(c Operator) bool { return c.Name == op.Name })
		isUnneeded := refused || isSucceeded || op.Obstacle == holders.Draining
		if !isUnneeded && !p.IsChosen(op) {
			missed = append(missed, op)
		}
	}
	return missed
}
