package order

import (
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// ErrShared says that others have a say in a vault, so that no order counts.
var ErrShared = errors.New("the waiting times of this vault cannot be skipped")

// Seat is one node of a store, by its lasting keys.
type Seat struct{ Operator, Node ident.PublicKey }

// Seats are all nodes of one store.
type Seats []Seat

// CheckSole returns nil if a charter gives no one but these seats a say or a shard, and else ErrShared with the reason.
//
// SPEC: An order counts only under a charter without guardians, whose members and holders are all seats of the store.
func (all Seats) CheckSole(c ledger.Charter) error {
	if len(c.Guardians) > 0 {
		return fmt.Errorf("%w: it has guardians", ErrShared)
	}
	for _, m := range c.Members {
		if !slices.Contains(all, Seat{m.Operator, m.Node}) {
			return fmt.Errorf("%w: %s is not a seat of this machine's store", ErrShared, m.Name)
		}
	}
	isStranger := func(operator ident.PublicKey) bool {
		return !slices.ContainsFunc(all, func(s Seat) bool { return s.Operator == operator })
	}
	if c.Roster.Defined() || slices.ContainsFunc(c.Admitted, isStranger) {
		return fmt.Errorf("%w: others may hold its data", ErrShared)
	}
	return nil
}
