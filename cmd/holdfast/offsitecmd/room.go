package offsitecmd

import (
	"fmt"
	"slices"
	"sync"

	"holdfast/app/messages"
	"holdfast/health"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
)

// This file holds what the commands say of a copy's room.

// describeRoom says at a pairing whether the offer is large enough. Space is zero in a dry run.
func (a *adding) describeRoom(need offsite.Need, space remote.SpaceState) {
	free := prose.Mark(space.Offer > 0, ", and the space has "+prose.FormatSize(max(0, space.Offer-space.Used))+" free")
	a.paragraph(fmt.Sprintf("It takes about %s now%s. Replaced data stays there for months. A new start after a fire needs space for a second copy, "+
		"so the offer should be three times the copy's size.", prose.FormatSize(need.AtFriend), free))
	if destination.LacksRoomForSecond(need.AtFriend, space.Offer) {
		a.WarnAs(messages.WarnLittleRoom, "the offer has too little space for two copies; %s", health.AskForOffer(destination.WithSecond(need.AtFriend)))
		a.toldOfHalf = true
	}
}

// warnOfShortfall returns a function that warns once, before a run fills a copy with older snapshots.
func (r *running) warnOfShortfall() func(*offsite.Shortfall) {
	var once sync.Once
	return func(s *offsite.Shortfall) {
		once.Do(func() {
			next := "free some space there, or add a larger disk"
			if s.Record.Address.IsFriend() {
				next = health.NextForFullFriend(s.Record)[0].String()
			}
			r.Warn("the newest snapshot does not fit into the copy at %s: that needs about %s, and %s are free; only older snapshots are sent now; next: %s",
				s.Record.Place(), prose.FormatSize(s.Needed), prose.FormatSize(s.Free), next)
		})
	}
}

// warnOfSpace tells what a run has newly learnt of a friend's room and address.
func (r *running) warnOfSpace(before, after destination.Record) {
	known := health.OfSpace(before)
	if r.toldOfHalf {
		known = append(known, concern.Concern{Kind: health.OffsitePastHalf})
	}
	for _, c := range health.OfSpace(after) {
		if !slices.ContainsFunc(known, func(old concern.Concern) bool { return old.Kind == c.Kind }) {
			r.Warn("%s", c)
		}
	}
}
