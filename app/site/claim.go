package site

import (
	"context"
	"fmt"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/internal/typed"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
	"holdfast/p2p/networkrpc"
)

// ErrUnknownOwner says that words belong to no vault of the network.
var ErrUnknownOwner = errkind.New(errkind.WrongPhrase, "no vault of this network has these words")

// Inherits reports whether an owner's vaults should be claimed for a participant: they are claimed by none, by a
// removed one, or only by a namesake, as of a shop whose machine was lost.
func Inherits(l *network.List, self, owner ident.PublicKey) bool {
	me, listed := l.Participant(self)
	payer, claimed := l.OfOwner(owner)
	switch {
	case !listed || me.State == network.Removed || l.Claims(self, owner):
		return false
	case !claimed || payer.State == network.Removed:
		return true
	}
	return typed.Place(payer.Name) == typed.Place(me.Name)
}

// Claim makes an owner's vaults those of the site's participant, if wanted agrees; it reports whether it did.
// Wanted sees the list after a round, and its error is returned.
func (s Site) Claim(ctx context.Context, owner ident.PrivateKey, wanted func(l *network.List, self ident.PublicKey) (bool, error)) (bool, error) {
	k, err := s.open()
	if err != nil {
		return false, err
	}
	if k.Self.IsZero() {
		return false, pass.ErrNoPass
	}
	h, err := s.connect(ctx, k, networkrpc.AskLimit)
	if err != nil {
		return false, err
	}
	defer h.Close()
	var up []ident.PublicKey
	for _, r := range survey(ctx, k.Network, h, 2*Patience) {
		if r.Answered {
			up = append(up, r.Node)
		}
	}
	if k.List == nil {
		return false, fmt.Errorf("claim the vault: %w", networkrpc.ErrNoList)
	}
	if ok, err := wanted(k.List, k.Self); !ok || err != nil {
		return false, err
	}
	if err := k.Claim(ctx, h, owner, up); err != nil {
		return false, err
	}
	limited, cancel := pace.Within(ctx, Patience)
	defer cancel()
	_, _ = k.Refresh(limited, h) // so that the saved list has the claim; any later round does the same
	return true, nil
}
