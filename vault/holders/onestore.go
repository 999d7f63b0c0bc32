package holders

import (
	"slices"
	"strings"

	"holdfast/ledger"
	"holdfast/store/seats"
)

// IsOneStore reports whether all members of a charter are seats of one store. It looks at no disk.
func IsOneStore(ch ledger.Charter) bool {
	isOutside := func(m ledger.Member) bool { return !strings.HasPrefix(m.Zone, ch.Network+"/") }
	return seats.IsNetwork(ch.Network) && !slices.ContainsFunc(ch.Members, isOutside)
}
