package health

import (
	"fmt"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
)

// This file words what a copy's room needs.

// The concerns about the room at a friend. Their key is the copy's ID.
const (
	OffsiteNearlyFull concern.Kind = "offsite_nearly_full"
	OffsitePastHalf   concern.Kind = "offsite_past_half" // a note: a second copy would leave the space nearly full
)

// The remedies for a lack of room at a friend.
const (
	OfferMore      remedy.Kind = "offer_more"
	FreeFriendDisk remedy.Kind = "free_friend_disk"
	CarryDisk      remedy.Kind = "carry_disk"
	DropUploads    remedy.Kind = "drop_uploads"
	FreeAtFriend   remedy.Kind = "free_at_friend"
)

// moreRoom returns how a friend's space comes to hold so many bytes.
func moreRoom(s destination.Space, bytes int64) (plan remedy.Plan) {
	if s.Limit < s.Offer {
		plan = append(plan, remedy.Remedy{Kind: FreeFriendDisk, Text: "ask your friend to free some space on that disk"})
	}
	if len(plan) == 0 || bytes > s.Offer {
		plan = append(plan, AskForOffer(max(bytes, s.Offer)))
	}
	return plan
}

// AskForOffer returns the remedy that makes a friend's offer large enough for so many bytes, which are 0 if unknown.
func AskForOffer(bytes int64) remedy.Remedy {
	size := "SIZE"
	if bytes > 0 {
		size = destination.OfferFor(bytes)
	}
	return remedy.Remedy{Kind: OfferMore, Text: "ask your friend for more space", Command: remedy.Command{"offsite", "keep", "--offer", size}}
}

// NextForFullFriend names the offer that is needed. Where a lost vault's locked copy is in the way, a disk holds
// the new vault while the friend deletes the old one.
func NextForFullFriend(r destination.Record) remedy.Plan {
	plan := moreRoom(r.Space, max(r.Space.Wants, r.Space.Used))
	if r.IsCrowdedOut() {
		plan = append(plan,
			remedy.Remedy{Kind: CarryDisk, Text: "or carry him a disk with the new copy", Command: remedy.Command{"offsite", "add", "DISK", "--no-locks"}},
			remedy.Remedy{Kind: CarryDisk, Destroys: true, Command: remedy.Command{"offsite", "keep", "--seed", "DISK"},
				Text: "he then deletes the earlier vault's copy with --end --now, offers the space anew, sends you its line, and runs"})
	}
	return append(plan,
		remedy.Remedy{Kind: DropUploads, Destroys: true, Text: "after a break-in he can drop the junk",
			Command: remedy.Command{"offsite", "keep", "--drop-after", "TIME"}},
		remedy.Remedy{Kind: FreeAtFriend, Destroys: true, Text: "to see what the copy can give up",
			Command: remedy.Command{"offsite", "run", fmt.Sprintf("%.8s", r.ID), "--free-now", "--phrase-file", "KIT"}})
}

// nextForNoRoom is the next step for a copy that has no room.
func nextForNoRoom(r destination.Record) remedy.Plan {
	if r.Address.IsFriend() {
		return NextForFullFriend(r)
	}
	return NextForFullDisk(r.Address)
}

// ofRoom warns of a friend's space before it is full.
func ofRoom(r destination.Record) (all []concern.Concern) {
	if r.Full {
		return nil
	}
	s, place := r.Space, r.Place()
	if s.IsNearlyFull() {
		subject := fmt.Sprintf("the space at %s is nearly full: %s of %s are used", place, prose.FormatSize(s.Used), prose.FormatSize(s.Limit))
		all = append(all, warning(OffsiteNearlyFull, r.ID, subject, moreRoom(s, max(s.Used, destination.WithSecond(r.Counted())))...))
	}
	if destination.LacksRoomForSecond(r.Counted(), s.Offer) {
		c := note(OffsitePastHalf, "the copy at "+place+" takes over two fifths of the offer, and a new start after a fire needs space for a second copy").With(AskForOffer(destination.WithSecond(r.Counted())))
		c.Key = r.ID
		all = append(all, c)
	}
	return all
}
