package setup

import (
	"context"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

// FindCharter asks the network for the first charter of a kit's vault. Found is false if no node that
// answers knows the vault.
func FindCharter(ctx context.Context, k local.Kit, more []string, o local.Options) (first ident.Signed, found bool, err error) {
	f, _, err := lookupOf(k, more, o).Connect(ctx)
	if err != nil {
		return first, false, err
	}
	defer f.Close()
	f.Owner = k.Entropy.OwnerKey().Public()
	first, _, err = f.Find(ctx, k.Vault)
	if errors.Is(err, local.ErrNoVault) {
		return first, false, ctx.Err()
	}
	return first, err == nil, err
}

// Publish offers a first charter to all its members again: a creation that was cut off may have reached only
// some. Their answers do not matter here, since the enrolment that follows needs a quorum.
func Publish(ctx context.Context, k local.Kit, first ident.Signed, more []string, o local.Options) error {
	c, err := ledger.VerifyFirstCharter(first)
	if err != nil {
		return err
	}
	f, _, err := lookupOf(k, more, o).Connect(ctx)
	if err != nil {
		return err
	}
	defer f.Close()
	poll.Gather(ctx, c.Members, poll.Wait{Enough: len(c.Members), Limit: poll.AskLimit}, func(ctx context.Context, m ledger.Member) (ident.Signed, error) {
		return f.Client.Member(m.Node, ident.Signed{}).Accept(ctx, first)
	})
	return ctx.Err()
}

func lookupOf(k local.Kit, more []string, o local.Options) lookup.Lookup {
	return lookup.Lookup{Vault: k.Vault, Network: k.Network, Bootstrap: slices.Concat(more, k.Bootstrap), Options: o}
}
