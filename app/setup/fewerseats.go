package setup

import (
	"slices"

	"holdfast/store/seats"
)

// WithFewerSeats leaves out seats of a store for as long as enough operators remain. They share one machine, so each
// further one would make a new vault depend on it more.
func WithFewerSeats(chosen []Operator) []Operator {
	for _, seat := range seats.ToHandOver(chosen, func(op Operator) (name, zone string) { return op.Name, op.zone }) {
		if len(chosen) > EnoughOperators {
			chosen = slices.DeleteFunc(chosen, func(op Operator) bool { return op.Key == seat.Key })
		}
	}
	return chosen
}

// SeatsAmong counts the operators that are seats of a store.
func SeatsAmong(chosen []Operator) (n int) {
	for _, op := range chosen {
		if _, own := seats.ParseZone(op.zone); own {
			n++
		}
	}
	return n
}
