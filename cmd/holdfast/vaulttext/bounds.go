package vaulttext

import (
	"context"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/devices"
)

// BoundText says what a thief of the device could still add; empty: nothing.
func BoundText(u devices.DeviceUse) string {
	switch {
	case u.Unbounded:
		return "without limit: it has no quota (" + prose.FormatSize(u.Bound) + " are free)"
	case u.Bound > 0:
		return "at most " + prose.FormatSize(u.Bound) + prose.Mark(u.Silent > 0, " ("+prose.Plural(u.Silent, "node")+" gave no figure)")
	}
	return ""
}

// PrintBounds says what each device that may add and not read could still add: it
// stands on the host that is most likely to be broken into.
func PrintBounds(ctx context.Context, a *cli.App, s *vault.Session) error {
	uses, err := s.Registry.DeviceUses(ctx)
	if err != nil {
		return err
	}
	for _, u := range uses {
		bound := BoundText(u)
		switch {
		case u.Grant.Rights != ledger.Append || bound == "":
		default:
			a.Reportf(DeviceMessageOf(u), "if it is stolen, device %s can add %s, and nothing else\n", u.Grant.Name, bound)
		}
	}
	return nil
}
