package vaultcmd

import (
	"cmp"
	"context"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/vaulttext"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

// claim reads what `join` and `recover` share.
func claim(a *cli.App, phrase string, args, bootstrap []string, name, device, rights string) (devices.ClaimOptions, error) {
	r, err := ledger.ParseRights(rights)
	if err != nil {
		return devices.ClaimOptions{}, exit.UsageError(err)
	}
	kit, err := a.ReadKit(phrase)
	if err != nil {
		return devices.ClaimOptions{}, err
	}
	return claimWith(a, kit, r, args, bootstrap, name, device)
}

// claimWith is a claim with a kit, wherever it came from.
func claimWith(a *cli.App, kit local.Kit, rights ledger.Rights, args, bootstrap []string, name, device string) (devices.ClaimOptions, error) {
	c := devices.ClaimOptions{Kit: kit, Rights: rights, Name: name, Device: device, Options: a.Options()}
	var err error
	if len(args) == 1 {
		if c.Vault, err = ident.ParseCID(args[0]); err != nil {
			return c, exit.Usagef("VAULT: %w", err)
		}
	}
	if c.Bootstrap, err = a.Addresses(bootstrap); err != nil {
		return c, err
	}
	if len(c.Bootstrap)+len(c.Kit.Bootstrap) == 0 && kit.Pointer == "" {
		return c, exit.Usagef("--bootstrap is needed: the file holds no bootstrap line")
	}
	return c, nil
}

func runClaim(ctx context.Context, a *cli.App, c devices.ClaimOptions, messageType string) error {
	h, err := cli.Home()
	if err != nil {
		return err
	}
	if err := access.MeetBootstrap(ctx, a, h, cmp.Or(c.Name, c.Kit.Name), c.Bootstrap); err != nil {
		return err
	}
	got, err := access.KitPointer(a).Claim(ctx, h, c)
	if err != nil {
		return access.WithBootstrapHint(err)
	}
	if c.Rights.CanAppend() {
		Inherit(ctx, a, h, got.Charter.Network, c.Kit.Entropy.OwnerKey())
	}
	NoteKit(ctx, a, h, c.Kit, got.Charter)
	sayOwnQuota(a, c.Quota, got.Profile, got.Charter)
	return vaulttext.Claimed(ctx, a, h, got, c.Rights, messageType)
}
