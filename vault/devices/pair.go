package devices

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// ErrNotForPair says that a device must not be shared: the backups of one machine would pass for a thief's on the other.
var ErrNotForPair = errors.New("only a device with the right gateway that makes no backups can be shared")

// SharePair returns the secret text with which JoinPair makes another machine the same device. Sync has to be called before.
func SharePair(rep *replica.Replica) ([]byte, error) {
	if err := rep.CheckGrant(); err != nil {
		return nil, err
	}
	if rep.Rights() != ledger.Gateway || slices.ContainsFunc(rep.History.Lanes[rep.Device()], history.Link.IsSnapshot) {
		return nil, ErrNotForPair
	}
	p := rep.Profile
	p.Bootstrap = rep.AnsweringAddrs()
	p.AddBootstrap(p2p.Portable(rep.Profile.Bootstrap))
	return p.PairText()
}

// JoinPair saves a profile from local.ParsePairText, once the members have answered to its device.
func JoinPair(ctx context.Context, h local.Home, p local.Profile, o local.Options) (Claimed, error) {
	out, err := joinProfile(ctx, h, p, o)
	if err != nil {
		return out, fmt.Errorf("join the pair: %w", err)
	}
	return out, nil
}
