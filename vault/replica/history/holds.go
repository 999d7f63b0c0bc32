package history

import (
	"cmp"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Holds returns the entries of kind hold, by their end. Those of revoked devices count like any other.
func (h *History) Holds() (all []Link) {
	for _, links := range h.Lanes {
		for i := range links {
			if links[i].Entry.Kind == ledger.KindHold {
				all = append(all, links[i])
			}
		}
	}
	slices.SortFunc(all, func(a, b Link) int {
		return cmp.Or(cmp.Compare(a.Entry.Hold.Until, b.Entry.Hold.Until), a.CID.Compare(b.CID))
	})
	return all
}

// Kept adds up the holds of each snapshot that has any, also those that have ended.
func (h *History) Kept() map[ident.CID]ledger.Kept {
	kept := map[ident.CID]ledger.Kept{}
	for _, l := range h.Holds() {
		for _, target := range l.Entry.Hold.Targets {
			kept[target] = kept[target].With(l.Entry.Hold)
		}
	}
	return kept
}

// holdSummary is the part of a hold's entry that its row lacks.
type holdSummary struct {
	Lane   ident.PublicKey `cbor:"lane"`
	Height int64           `cbor:"height"`
	Hold   ledger.Hold     `cbor:"hold"`
}

func (h *History) summarizeHolds() (all []holdSummary) {
	for _, l := range h.Holds() {
		all = append(all, holdSummary{l.Entry.Lane, l.Entry.Height, l.Entry.Hold})
	}
	return all
}

func (h *History) recallHolds(all []holdSummary) error {
	for _, s := range all {
		if s.Height < 1 || s.Height > h.Height(s.Lane) {
			return errSummary
		}
		h.Lanes[s.Lane][s.Height-1].Entry.Hold = s.Hold
	}
	return nil
}
