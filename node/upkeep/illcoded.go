package upkeep

import (
	"context"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
)

// maxIllCoded is how many ill-coded segments are listed: a device can make any number.
const maxIllCoded = 1000

// IllCoded lists the segments of all vaults that are ill-coded, as far as that can be
// read, the first ones if there are many. One that was released is nobody's concern any
// more.
func IllCoded(p *volume.Stores) (all []IllCodedStatus) {
	for _, vault := range p.Member.All() {
		lanes, _ := p.Book.IllCodedBy(vault)
		for _, s := range slices.SortedFunc(maps.Keys(lanes), ident.CID.Compare) {
			in, err := p.Member.Introduced(vault, s)
			if err != nil || in.State != ledger.SegmentCertified {
				continue
			}
			if all = append(all, IllCodedStatus{vault.String(), s.String(), lanes[s].String()}); len(all) == maxIllCoded {
				return all
			}
		}
	}
	return all
}

// IllCodedStatus is a segment whose rows do not belong together, and the lane that has
// brought it.
type IllCodedStatus struct {
	Vault   string `json:"vault"`
	Segment string `json:"segment"` // the segment's ID
	Lane    string `json:"lane"`    // the key of the device that wrote it
}

// recordIllCoded remembers a segment whose rows do not belong together, and says whose it is.
func (w *Steward) recordIllCoded(ctx context.Context, at segmentOf) {
	var lane ident.PublicKey
	err := w.Volume.Use(ctx, func(p *volume.Stores) error {
		in, err := p.Member.Introduced(at.vault, at.segment)
		if lane = in.Lane; err != nil {
			return err
		}
		return p.Book.AddIllCoded(at.vault, at.segment, lane)
	})
	w.Log.Error("a segment was encoded incorrectly by its writer: it cannot be repaired, and all its shards are kept",
		"vault", at.vault.String(), "segment", at.segment.String(), "lane", lane.String(), "error", err)
}
