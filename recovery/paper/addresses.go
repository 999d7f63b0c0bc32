package paper

import (
	"slices"
)

// Limits of the addresses on a sheet. More in a QR code would make its modules too small for
// an office printer and a phone.
const (
	printedAddrs, printedBytes = 8, 800
	codedAddrs, codedBytes     = 4, 400
	codedPlaceBytes            = 160 // of the disks and copies
	pointerLines               = 3   // addresses that give way to the place of a pointer
)

// chooseAddrs returns the first addresses, at most so many, and of so many bytes together. See lookup.KitAddrs for their order.
func chooseAddrs(all []string, most, bytes int) (chosen []string) {
	for _, a := range all {
		if len(chosen) < most && len(a) <= bytes && !slices.Contains(chosen, a) {
			chosen, bytes = append(chosen, a), bytes-len(a)
		}
	}
	return chosen
}
