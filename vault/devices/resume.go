package devices

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"holdfast/bucket/accesskeys"
	"holdfast/internal/system/linkguard"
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
		// Jobs and timers belong to the name, so the new device takes it over.
		return local.Profile{Vault: p.Vault, Bootstrap: p.Bootstrap}, endAccessKeys(h, name, c.Options.Warn)
	case c.Resume && g.Rights == ledger.Read && c.resumes(g):
		return p, nil
	}
	return local.Profile{}, taken
}

// endAccessKeys sets the gateway's secrets aside. A thief who has had the revoked key has had them too.
func endAccessKeys(h local.Home, name string, warn func(string)) error {
	for _, s := range []struct{ file, command string }{
		{h.AccessKeyFile(name), "holdfast s3 key add NAME"}, {accesskeys.TokenFile(h.VaultDir(name)), "holdfast ipfs token add NAME"},
	} {
		if _, err := os.Readlink(s.file); err == nil { // a new pair would link to the same secrets again
			target, err := linkguard.EvalSymlinks(s.file)
			if err == nil && linkguard.Remove(s.file) == nil {
				s.file = target
			}
		}
		if err := linkguard.Rename(s.file, s.file+".revoked"); err == nil {
			warn(fmt.Sprintf("the secrets in %s.revoked no longer work, since they lay beside the revoked key; make new ones: %s", s.file, s.command))
		} else if !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("end the secrets of the revoked device: %w", err)
		}
	}
	return nil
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
