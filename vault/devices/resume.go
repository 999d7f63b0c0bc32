package devices

import (
	"context"
	"errors"
	"fmt"

	"holdfast/ledger"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// This file holds the rule of when a recovery or an enrolment may use a name that is taken.
//
// SPEC: `recover` uses a vault's folder again only if an earlier recovery of the same vault has left it: with a
// profile whose grant is for reading and expires, or without a profile. It never touches an enrolled device.

// resumes reports whether a reader's grant is that of a recovery. An enrolment keeps the device's keys, so it
// takes nothing from any reader whose grant expires.
func (c ClaimOptions) resumes(g ledger.Grant) bool {
	if c.Enrol {
		return g.Expires != 0
	}
	return g.Expires-g.Issued == c.Life.Milliseconds()
}

// earlierClaim returns the profile of an earlier recovery, or that of a revoked device without its keys; the zero one if the name is free.
func earlierClaim(ctx context.Context, h local.Home, c ClaimOptions, name string) (local.Profile, error) {
	if !h.Taken(name) {
		return local.Profile{}, nil
	}
	taken := fmt.Errorf("%w: %s", local.ErrExists, name)
	p, err := h.Load(name)
	if err != nil || c.Vault.Defined() && c.Vault != p.Vault {
		return local.Profile{}, taken
	}
	g, err := ledger.VerifyGrant(p.Grant, c.Kit.Entropy.OwnerKey().Public(), p.Vault)
	switch {
	case err != nil:
	case c.Enrol && isRevoked(ctx, h, name, c.Options):
		// Jobs, timers and the gateway's access keys belong to the name, so the new device takes it over.
		return local.Profile{Vault: p.Vault, Bootstrap: p.Bootstrap}, nil
	case c.Resume && g.Rights == ledger.Read && c.resumes(g):
		return p, nil
	}
	return local.Profile{}, taken
}

// isRevoked asks the members about the device of a profile. It is false if they cannot be reached.
func isRevoked(ctx context.Context, h local.Home, name string, o local.Options) bool {
	o.Reads, o.Warn = true, func(string) {}
	rep, err := replica.Open(ctx, h, name, o)
	if err != nil {
		return false
	}
	defer rep.Close()
	_, err = rep.Sync(ctx)
	return rep.History.Revoked[rep.Device()] || errors.Is(err, ledger.ErrRevoked)
}
