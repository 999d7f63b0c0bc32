package recovercmd

import (
	"context"
	"time"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/recovery/settings"
	"holdfast/vault"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

// claimNamed gives this machine access. If neither the kit nor a flag names the vault, its backups may.
func claimNamed(ctx context.Context, a *cli.App, h local.Home, c devices.ClaimOptions) (devices.Claimed, error) {
	if c.Name+c.Kit.Name == "" {
		c.Name = nameOfEarlierRun(h, c.Kit)
	}
	isNameless := c.Name+c.Kit.Name == "" && !h.Taken(local.RecoveredName)
	got, err := access.KitPointer(a).Claim(ctx, h, c)
	if err != nil || !isNameless {
		return got, err
	}
	name := nameInBackups(ctx, a, h)
	if name == "" || name == local.RecoveredName {
		return got, nil
	}
	err = h.NameRecovered(name)
	if h.Taken(local.RecoveredName) {
		a.Say("the vault is called %s here, because its old name cannot be used: %v", local.RecoveredName, err)
	} else {
		got.Profile.Name = name
	}
	return got, nil
}

// nameOfEarlierRun returns the name that the same command has given the vault before; empty if there is none.
func nameOfEarlierRun(h local.Home, kit local.Kit) string {
	name, err := h.Find(local.RecoveredName)
	if err != nil {
		return ""
	}
	p, err := h.Load(name)
	if err != nil {
		return ""
	}
	if first, err := p.FirstCharter(); err != nil || first.Owner != kit.Entropy.OwnerKey().Public() {
		return ""
	}
	return name
}

// nameInBackups returns nothing if the vault cannot be read. The recovery reports that next.
func nameInBackups(ctx context.Context, a *cli.App, h local.Home) string {
	o, err := a.PromptOptions()
	if err != nil {
		return ""
	}
	o.Reads, o.Warn = true, func(string) {}
	s, err := vault.Open(ctx, h, local.RecoveredName, o)
	if err != nil {
		return ""
	}
	defer s.Close()
	if _, err := s.Replica.Sync(ctx); err != nil {
		return ""
	}
	machines, _ := settings.Read(ctx, s.Catalog, time.Time{})
	return settings.VaultName(machines)
}
