package paper

import (
	"slices"

	"holdfast/vault/guardian"
)

// Limits of the addresses on a sheet. More in a QR code would make its modules too small for
// an office printer and a phone.
const (
	printedAddrs, printedBytes = 8, 800
	codedAddrs, codedBytes     = 4, 400
	pointerLines               = 3 // addresses that give way to the place of a pointer
)

// chooseAddrs returns at most so many addresses, of so many bytes together. Every node gets
// one place before any gets a second, since one node that answers is enough.
func chooseAddrs(all []string, most, bytes int) (chosen []string) {
	for _, a := range guardian.OneOfEach(all) {
		if len(chosen) < most && len(a) <= bytes && !slices.Contains(chosen, a) {
			chosen, bytes = append(chosen, a), bytes-len(a)
		}
	}
	return chosen
}
