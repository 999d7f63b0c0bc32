package offsite

import (
	"cmp"
	"context"

	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/reach"
)

// This file holds what a run and a friend's machine tell each other of their addresses and of the room.
// A failure here is only a warning: the copy does not depend on it.

func noteSpace(r *destination.Record, state remote.SpaceState) {
	r.Space.Offer, r.Space.Used = state.Offer, state.Used
	r.Space.Limit = min(state.Offer, cmp.Or(state.Limit, state.Offer))
}

// noteAnswer records that a friend was reached. That ends his absence, also if the run is then cut short.
func noteAnswer(r *destination.Record, state remote.SpaceState) {
	noteSpace(r, state)
	r.Ends, r.Space.FoundAt = state.Ends, remote.Address{}
	if !state.Announced.IsZero() {
		r.Space.FoundAt = r.Address.Via(state.Announced)
	}
	if r.Failure.Cause == destination.Away {
		r.Failure = destination.Failure{}
	}
}

// publishCalls renews the card that says where this machine waits for a friend's call. It does so also if he does not
// call, since the card may reach him through the other pairing.
func (c Config) publishCalls(ctx context.Context, r destination.Record) {
	key, err := c.Book().Credentials(r)
	if err == nil {
		err = r.Address.PublishCalls(ctx, reach.OpenBook(c.Home.Dir), reach.OwnerOf(r.ID), key)
	}
	c.warnOfAddresses(ctx, err)
}

func (c Config) report(ctx context.Context, conn remote.Conn, r destination.Record) {
	book, role := reach.OpenBook(c.Home.Dir), reach.OwnerOf(r.ID)
	cards, err := remote.Report(ctx, conn, friendrpc.Report{Cards: book.Own(role), Wants: r.Space.Wants, Patience: r.AwayPatience()})
	if err == nil {
		err = book.Hear(role, cards)
	}
	c.warnOfAddresses(ctx, err)
}

func (c Config) warnOfAddresses(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil && c.Options.Warn != nil {
		c.Options.Warn("addresses were not exchanged with your friend's machine: " + err.Error())
	}
}
