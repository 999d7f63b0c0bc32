package friend

import (
	"fmt"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
	"holdfast/p2p/friendrpc"
)

// limitOf returns how much a space can hold: its offer, or less if its disk has no room for that.
func limitOf(offer, used, room int64) int64 { return used + min(offer-used, room) }

// ofRoom returns the concern about a space that is full, or soon will be. An owner's machine sends no backup that
// cannot fit, and reports what it needs instead.
func (h Holding) ofRoom(its string) []concern.Concern {
	used := h.Counted()
	limit := limitOf(h.Offer, used, h.Room)
	why := fmt.Sprintf("%s of %s are used", prose.FormatSize(used), prose.FormatSize(h.Offer))
	next := remedy.Stepf("offer more: %v; or, after a theft: %v", h.Command("--offer", destination.OfferFor(max(h.Wants, used, h.Offer))), h.Command("--drop-after", "TIME"))
	if limit < h.Offer {
		why, next = "its disk is nearly full", remedy.Stepf("free some space on the disk of %s", h.Dir)
	}
	switch {
	case !h.Refused.IsZero() || h.Wants > limit:
		return []concern.Concern{concern.Concern{Kind: KindFull, Severity: concern.Warning, Subject: "a backup did not fit into " + its + ": " + why}.With(next)}
	case friendrpc.IsNearlyFull(used, limit):
		return []concern.Concern{concern.Concern{Kind: KindNearlyFull, Severity: concern.Warning, Subject: "the space of " + its + " is nearly full: " + why}.With(next)}
	}
	return nil
}
