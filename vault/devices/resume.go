package devices

import (
	"fmt"

	"holdfast/ledger"
	"holdfast/vault/local"
)

// This file holds the rule of when a recovery may use a name that is taken.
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

// earlierClaim returns the profile of an earlier recovery; the zero one if the name is free.
func earlierClaim(h local.Home, c ClaimOptions, name string) (local.Profile, error) {
	if !h.Taken(name) {
		return local.Profile{}, nil
	}
	taken := fmt.Errorf("%w: %s", local.ErrExists, name)
	if !c.Resume {
		return local.Profile{}, taken
	}
	p, err := h.Load(name)
	if err != nil || c.Vault.Defined() && c.Vault != p.Vault {
		return local.Profile{}, taken
	}
	g, err := ledger.VerifyGrant(p.Grant, c.Kit.Entropy.OwnerKey().Public(), p.Vault)
	if err != nil || g.Rights != ledger.Read || !c.resumes(g) {
		return local.Profile{}, taken
	}
	return p, nil
}
