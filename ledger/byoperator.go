package ledger

import (
	"slices"

	"holdfast/internal/ident"
)

// Members, candidates and holders are lists that are sorted by operator. Charters share them, so these
// functions change no list in place.

func (m Member) operator() ident.PublicKey     { return m.Operator }
func (s Server) operator() ident.PublicKey     { return s.Operator }
func itself(k ident.PublicKey) ident.PublicKey { return k }

func positionOf[T any](list []T, operator ident.PublicKey, key func(T) ident.PublicKey) (int, bool) {
	return slices.BinarySearchFunc(list, operator, func(item T, k ident.PublicKey) int { return key(item).Compare(k) })
}

// listWith returns the list with an item, in the place of its operator's if there is one.
func listWith[T any](list []T, item T, key func(T) ident.PublicKey) []T {
	i, found := positionOf(list, key(item), key)
	if found {
		return slices.Concat(list[:i], []T{item}, list[i+1:])
	}
	return slices.Concat(list[:i], []T{item}, list[i:])
}

// listWithout returns the list without an operator's item.
func listWithout[T any](list []T, operator ident.PublicKey, key func(T) ident.PublicKey) []T {
	i, found := positionOf(list, operator, key)
	if !found {
		return list
	}
	return slices.Concat(list[:i], list[i+1:])
}

func listed(keys []ident.PublicKey, operator ident.PublicKey) bool {
	_, found := positionOf(keys, operator, itself)
	return found
}
