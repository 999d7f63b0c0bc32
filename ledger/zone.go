package ledger

import (
	"holdfast/internal/ident"
	"holdfast/internal/typed"
)

// UnnamedZone is what a certificate says if its operator has named no zone.
const UnnamedZone = "default"

// ZoneOf returns the form in which the zone of an operator's node is compared with others. Operators
// that name no zone have not said that they fail together, so each is in a zone of its own.
func ZoneOf(operator ident.PublicKey, zone string) string {
	if zone = typed.Place(zone); zone == UnnamedZone {
		return typed.Place(zone + "-" + operator.Short())
	}
	return zone
}
