package seats

import (
	"cmp"
	"slices"
)

// IsName reports whether an operator is called as a store calls its seats.
func IsName(name string) bool {
	for i := range Count {
		if name == (Seat{Number: i + 1}).Name() {
			return true
		}
	}
	return false
}

// ToHandOver returns the store's seats among some operators, in the order in which others should take them. Each
// comes from the disk that has the most, so the rest stay spread. The first seat is left out: it speaks for the owner.
func ToHandOver[T any](operators []T, describe func(T) (name, zone string)) (order []T) {
	type seat struct {
		operator T
		name     string
		zone     Zone
	}
	var left []seat
	onDisk := map[Zone]int{}
	for _, operator := range operators {
		name, text := describe(operator)
		if zone, ok := ParseZone(text); ok {
			left = append(left, seat{operator, name, zone})
			onDisk[zone]++
		}
	}
	slices.SortStableFunc(left, func(a, b seat) int { return cmp.Compare(a.name, b.name) })
	for len(left) > 1 {
		next := 1
		for i := 2; i < len(left); i++ {
			if onDisk[left[i].zone] >= onDisk[left[next].zone] {
				next = i
			}
		}
		order = append(order, left[next].operator)
		onDisk[left[next].zone]--
		left = slices.Delete(left, next, next+1)
	}
	return order
}
