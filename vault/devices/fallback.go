package devices

import (
	"context"
	"errors"

	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/vault/local"
)

// Fallback turns to the pointer that a kit names when the known addresses do not lead to its vault.
type Fallback struct {
	// Follow returns the addresses that the kit's owner has published at the pointer.
	Follow func(context.Context, local.Kit) ([]string, error)
	// Warn is told why Follow has failed, if the error of the known addresses is returned. It may be nil.
	Warn func(error)
}

// Find calls find with the given addresses. If those and the kit's do not lead to the vault, it calls find
// again, with the addresses of the kit's pointer in front.
func (f Fallback) Find(ctx context.Context, kit local.Kit, given []string, find func([]string) error) error {
	if kit.Pointer == "" {
		return find(given)
	}
	var failed error
	if len(given)+len(kit.Bootstrap) > 0 {
		if failed = find(given); !otherNodesMayHelp(failed) || ctx.Err() != nil {
			return failed
		}
	}
	more, err := f.Follow(ctx, kit)
	switch {
	case err == nil:
		return find(append(more, given...))
	case failed == nil || ctx.Err() != nil:
		return err
	case f.Warn != nil:
		f.Warn(err)
	}
	return failed
}

// Claim is Claim with the fallback. A recovery also falls back if it hears too few members, which may be
// cut off from the rest; if no more are found, their view stands.
func (f Fallback) Claim(ctx context.Context, h local.Home, c ClaimOptions) (got Claimed, err error) {
	err = f.Find(ctx, c.Kit, c.Bootstrap, func(addrs []string) error {
		c.Bootstrap = addrs
		found, err := Claim(ctx, h, c)
		if err != nil {
			return err
		}
		if got = found; c.Life == 0 { // only a recovery can be resumed
			return nil
		}
		c.Resume = true
		return got.Standing.Enough()
	})
	if got.Profile.Vault.Defined() && otherNodesMayHelp(err) {
		return got, context.Cause(ctx)
	}
	return got, err
}

// otherNodesMayHelp reports whether addresses were dead or damaged, or led to nodes without the vault.
func otherNodesMayHelp(err error) bool {
	return errors.Is(err, poll.ErrNetwork) || errors.Is(err, p2p.ErrConfig) || errors.Is(err, p2p.ErrNetwork) || errors.Is(err, local.ErrNoVault)
}
