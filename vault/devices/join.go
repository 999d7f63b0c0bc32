package devices

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/p2p"
	"holdfast/seal"
	"holdfast/vault/local"
	"holdfast/vault/news"
	"holdfast/vault/replica"
)

// JoinOptions says how a machine that has asked becomes a device.
type JoinOptions struct {
	Invite    Invite
	Vault     ident.CID // the vault that it must be; undefined: the invitation's
	Name      string    // on this machine; what was asked with, or the invitation's, if empty
	Bootstrap []string
	Options   local.Options
}

// ErrNotEnrolled says that the owner's lane does not hold the keys for this machine.
var ErrNotEnrolled = errkind.New(errkind.NoRight, "the vault has no keys for this machine")

// Join makes a profile of an invitation: it fetches this machine's enrolment from the
// vault's ledger, verified from the charter on, and opens what is sealed in it. It
// may be repeated until it succeeds; the keys of the request are kept until then.
func Join(ctx context.Context, h local.Home, j JoinOptions) (Claimed, error) {
	i := j.Invite
	if j.Vault.Defined() && j.Vault != i.Vault() {
		return Claimed{}, fmt.Errorf("join vault: %w: it is for vault %s", ErrMismatch, i.Vault())
	}
	asked, p, err := h.LoadPending(i.Device())
	if err != nil {
		return Claimed{}, fmt.Errorf("join vault: %w", err)
	}
	for _, name := range []string{i.Name, asked, j.Name} {
		if name != "" {
			p.Name = name
		}
	}
	if _, err := h.FreeName(p.Name); err != nil {
		return Claimed{}, err
	}
	p.Vault, p.Charter, p.Grant = i.Vault(), i.Charter, i.Grant
	p.Bootstrap = p2p.Portable(append(j.Bootstrap, i.Bootstrap...))
	out, err := joinProfile(ctx, h, p, j.Options)
	if err != nil {
		return out, fmt.Errorf("join vault: %w", err)
	}
	// The keys are in the profile now, which is on the disk. What is left of the request by a
	// crash before this goes with the next one: see local.Home.SweepPending.
	h.SweepPending(j.Options.WithDefaults())
	return out, nil
}

// ErrMismatch says that a file is about another vault than the one that was named.
var ErrMismatch = errkind.New(errkind.Integrity, "the file is about another vault")

func joinProfile(ctx context.Context, h local.Home, p local.Profile, o local.Options) (out Claimed, err error) {
	release, err := h.Hold(ctx, p.Name)
	if err != nil {
		return Claimed{}, err
	}
	defer release()
	saved := false // from then on the profile has the only copy of the keys that is sure to stay
	defer func() {
		if err != nil && !saved {
			err = errors.Join(err, linkguard.RemoveAll(h.VaultDir(p.Name)))
		}
	}()
	s, err := replica.Connect(ctx, h, p, o)
	if err != nil {
		return Claimed{}, err
	}
	defer func() {
		if failed := s.Close(); !saved {
			err = errors.Join(err, failed)
		}
	}()
	st, err := s.Sync(ctx)
	if err != nil {
		return Claimed{}, err
	}
	if s.Profile.Keys == (seal.Keys{}) { // Sync has found no enrolment with keys
		return Claimed{}, cmp.Or(s.CheckProven(st), ErrNotEnrolled)
	}
	if err := h.Save(s.Profile); err != nil {
		return Claimed{}, err
	}
	saved = true
	news.Joined(s)
	return Claimed{Profile: s.Profile, Charter: s.Charter(), Standing: st}, nil
}
