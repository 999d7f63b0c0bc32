package access

import (
	"context"
	"errors"
	"fmt"
	"net"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/replica/pointer"
)

// Published is what was found at the place of --pointer.
type Published struct {
	Place pointer.Place
	found []pointer.Pointer
}

// Follow returns the addresses of --pointer. The owner is zero while it is unknown. A failure is only a
// warning if other addresses are known.
func Follow(ctx context.Context, a *cli.App, p *Published, owner ident.PublicKey, others bool) ([]string, error) {
	var addrs []string
	var err error
	if p.found, err = pointer.Fetch(ctx, net.DefaultResolver, p.Place); err == nil {
		if addrs, err = pointer.Addresses(p.found, owner); err != nil {
			err = fmt.Errorf("%s: %w", p.Place, err)
		}
	}
	switch {
	case err == nil || ctx.Err() != nil:
		return addrs, err
	case others:
		a.Warn("%v; the other addresses are tried", err)
		return nil, nil
	case errors.Is(err, pointer.ErrForeign):
		return nil, exit.WithHint(exit.AboutInput(err, "pointer"), exit.Integrity, "it belongs to another vault or was changed; check the name, or give a node's address with --bootstrap")
	}
	return nil, exit.WithHint(exit.AboutInput(err, "pointer"), exit.Network, "check the name and this machine's network, or give a node's address with --bootstrap")
}

// CheckPointer tells of a pointer that was followed before the owner was known, and is not the owner's.
func CheckPointer(a *cli.App, p Published, owner ident.PublicKey) {
	if _, err := pointer.Addresses(p.found, owner); err != nil && len(p.found) > 0 {
		a.Warn("%s: %v; the vault was verified without it", p.Place, err)
	}
}

const KitPointerHelp = "DNS name or URL to note in the kit, where you publish the output of holdfast vault pointer"

// PlaceForKit checks the --pointer of a command that writes a kit. It may be empty.
func PlaceForKit(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	text = typed.Plain(text)
	_, err := pointer.ParsePlace(text)
	if err == nil {
		err = local.CheckPointer(text)
	}
	if err != nil {
		return "", exit.BadValue("pointer", err)
	}
	return text, nil
}

// KitPointer is the fallback to the pointer that a kit names.
func KitPointer(a *cli.App) devices.Fallback {
	return devices.Fallback{
		Follow: func(ctx context.Context, kit local.Kit) ([]string, error) { return followKit(ctx, a, kit) },
		Warn:   func(err error) { a.Warn("%v", err) },
	}
}

func followKit(ctx context.Context, a *cli.App, kit local.Kit) ([]string, error) {
	place, err := pointer.ParsePlace(kit.Pointer)
	if err != nil {
		return nil, exit.Usagef("the kit's pointer line: %w", err)
	}
	a.Say("looking for current addresses at the kit's pointer, %s", place)
	return Follow(ctx, a, &Published{Place: place}, kit.Entropy.OwnerKey().Public(), false)
}
