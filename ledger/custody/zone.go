package custody

import (
	"holdfast/internal/typed"
	"holdfast/ledger"
)

// zone is the form in which zones are compared.
func (h Holder) zone() string { return ledger.ZoneOf(h.Operator, h.Zone) }

// ZoneName is what people call the holder's zone. Different zones have different names.
func (h Holder) ZoneName() string {
	if own := h.zone(); own != typed.Place(h.Zone) {
		return own
	}
	return h.Zone
}

// InZone reports whether a name that a person has typed means the holder's zone. ledger.UnnamedZone means
// those of all operators that name none.
func (h Holder) InZone(name string) bool {
	name = typed.Place(name)
	return name == h.zone() || name == typed.Place(h.Zone)
}
