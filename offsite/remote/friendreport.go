package remote

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/reach"
)

// Report tells a friend's machine of this one, and returns its cards. Any other storage has none.
func Report(ctx context.Context, s Store, r friendrpc.Report) (cards [][]byte, _ error) {
	f, isFriend := s.(*friendConn)
	if !isFriend {
		return nil, nil
	}
	cards, err := f.client.Report(ctx, r)
	return cards, fromFriend(err)
}

// PublishCalls signs with the write key where this machine waits for a friend's call, if it does. It may ask the
// router, which takes some seconds.
func (a Address) PublishCalls(ctx context.Context, book reach.Book, role reach.Role, c Credentials) error {
	calls, isCalled := a.Calls()
	if !isCalled {
		return nil
	}
	key, err := c.friendKey()
	if err != nil {
		return err
	}
	return book.Publish(role, key, reach.Find(ctx, calls).Endpoints)
}

// announced returns where else the friend's machine has said that it is. An empty home knows of no place.
func announced(home string, typed []reach.Endpoint, friend ident.PublicKey) []reach.Endpoint {
	if home == "" {
		return nil
	}
	return reach.OpenBook(home).Beside(typed, friend)
}

// Via returns a friend's address with one endpoint in the place of those that reach as far.
func (a Address) Via(found reach.Endpoint) Address {
	endpoints := []reach.Endpoint{found}
	for _, at := range a.friend.dialled() {
		if at.Scope() != found.Scope() && len(endpoints) < reach.MaxEndpoints {
			endpoints = append(endpoints, at)
		}
	}
	calls, _ := a.Calls()
	return friendAt(a.friend.key, a.friend.space, endpoints).WithCalls(calls)
}

// MayChange reports whether a friend is dialled at a public IP address, and has no host name.
func (a Address) MayChange() bool {
	_, isCalled := a.Calls()
	return !isCalled && reach.MayChange(a.friend.dialled())
}

// Refusal returns what the friend's machine would answer to an upload that does not fit.
func (s SpaceState) Refusal() error {
	if s.Limit > 0 && s.Limit < s.Offer {
		return fromFriend(ErrFriendsDisk)
	}
	return fromFriend(ErrFull)
}
