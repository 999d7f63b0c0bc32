package destination

import (
	"cmp"
	"fmt"
	"time"

	"holdfast/offsite/remote"
	"holdfast/p2p/friendrpc"
)

// FriendPatience is the Settings.AwayAfter of a new pairing.
//
// SPEC: A friend who cannot be reached is an alarm after three days.
const FriendPatience = 3 * Day

// Space is what the last run that reached a friend has learnt there. Sizes are bytes as his machine counts them.
type Space struct {
	Offer int64 `json:"offer,omitzero"`
	Limit int64 `json:"limit,omitzero"` // the offer, or less if his disk has no room for it
	Used  int64 `json:"used,omitzero"`
	Wants int64 `json:"wants,omitzero"` // what would be used with the newest snapshot; 0 if that has fitted

	// FoundAt is the announced address at which he has answered, if the typed one has failed.
	FoundAt remote.Address `json:"found_at,omitzero"`
}

// IsNearlyFull reports whether the owner is warned, as the friend is.
func (s Space) IsNearlyFull() bool { return friendrpc.IsNearlyFull(s.Used, s.Limit) }

// AwayPatience returns how long a friend may be out of reach.
func (s Settings) AwayPatience() time.Duration {
	return cmp.Or(s.OverdueAfter, s.AwayAfter, s.Patience())
}

// Counted returns what a copy takes of a friend's offer.
func (c Copy) Counted() int64 { return c.Bytes + c.Objects*friendrpc.Overhead }

// LacksRoomForSecond reports whether a second copy of the vault, as a new start makes one, would leave a friend's offer nearly full.
func LacksRoomForSecond(counted, offer int64) bool { return friendrpc.IsNearlyFull(2*counted, offer) }

// WithSecond returns the bytes that an offer must hold after a new start: two copies, and the new one's growth while the
// old one stays. OfferFor makes three times the copy of that.
func WithSecond(counted int64) int64 { return 2*counted + counted/4 }

// IsCrowdedOut reports whether a first copy would fit into a friend's space but for what earlier vaults have left there.
func (r Record) IsCrowdedOut() bool {
	others := r.Space.Used - r.Counted()
	return !r.IsComplete() && r.Space.Wants > r.Space.Limit && r.Space.Wants-others <= r.Space.Limit
}

// OfferFor returns a round size for --offer that so many bytes fill to at most three quarters.
func OfferFor(bytes int64) string {
	const bytesPerMB, mbPerGB = 1_000_000, 1000
	mb := bytes/(bytesPerMB*3/4) + 1
	if mb < 10*mbPerGB {
		return fmt.Sprintf("%dMB", mb)
	}
	return fmt.Sprintf("%dGB", mb/mbPerGB+1)
}
