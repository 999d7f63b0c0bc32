package main

import (
	"context"
	"errors"
	"fmt"
	"net"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/p2p"
	"holdfast/vault/local"
	"holdfast/vault/pointer"
	"holdfast/vault/poll"
)

// published is what was found at the place of --pointer.
type published struct {
	place pointer.Place
	found []pointer.Pointer
}

// readPlace checks --pointer.
func (f *recoverFlags) readPlace() (err error) {
	if f.pointer == "" {
		return nil
	}
	if f.published.place, err = pointer.ParsePlace(typed.Plain(f.pointer)); err != nil {
		return usagef("--pointer: %w", err)
	}
	return nil
}

// follow returns the addresses of --pointer. The owner is zero while it is unknown. A failure is only a
// warning if other addresses are known.
func (a *app) follow(ctx context.Context, p *published, owner ident.PublicKey, others bool) ([]string, error) {
	var addrs []string
	var err error
	if p.found, err = pointer.Fetch(ctx, net.DefaultResolver, p.place); err == nil {
		if addrs, err = pointer.Addresses(p.found, owner); err != nil {
			err = fmt.Errorf("%s: %w", p.place, err)
		}
	}
	switch {
	case err == nil || ctx.Err() != nil:
		return addrs, err
	case others:
		a.warn("%v; the other addresses are tried", err)
		return nil, nil
	case errors.Is(err, pointer.ErrForeign):
		return nil, withHint(err, exitIntegrity, "it belongs to another vault or was changed; check the name, or give a node's address with --bootstrap")
	}
	return nil, withHint(err, exitNetwork, "check the name and this machine's network, or give a node's address with --bootstrap")
}

// checkPointer tells of a pointer that was followed before the owner was known, and is not the owner's.
func (a *app) checkPointer(p published, owner ident.PublicKey) {
	if _, err := pointer.Addresses(p.found, owner); err != nil && len(p.found) > 0 {
		a.warn("%s: %v; the vault was verified without it", p.place, err)
	}
}

const kitPointerHelp = "DNS name or URL to note in the kit, where you publish the output of holdfast vault pointer"

// placeForKit checks the --pointer of a command that writes a kit. It may be empty.
func placeForKit(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	text = typed.Plain(text)
	_, err := pointer.ParsePlace(text)
	if err == nil {
		err = local.CheckPointer(text)
	}
	if err != nil {
		return "", usagef("--pointer: %w", err)
	}
	return text, nil
}

// orByPointer calls find with the given addresses. If those and the kit's do not lead to the vault, it
// calls find again, with the addresses of the kit's pointer in front.
func (a *app) orByPointer(ctx context.Context, kit local.Kit, given []string, find func([]string) error) error {
	if kit.Pointer == "" {
		return find(given)
	}
	var failed error
	if len(given)+len(kit.Bootstrap) > 0 {
		if failed = find(given); !otherNodesMayHelp(failed) || ctx.Err() != nil {
			return failed
		}
	}
	more, err := a.followKit(ctx, kit)
	switch {
	case err == nil:
		return find(append(more, given...))
	case failed == nil || ctx.Err() != nil:
		return err
	}
	a.warn("%v", err)
	return failed
}

// otherNodesMayHelp reports whether addresses were dead or damaged, or led to nodes without the vault.
func otherNodesMayHelp(err error) bool {
	return errors.Is(err, poll.ErrNetwork) || errors.Is(err, p2p.ErrConfig) || errors.Is(err, p2p.ErrNetwork) || errors.Is(err, local.ErrNoVault)
}

func (a *app) followKit(ctx context.Context, kit local.Kit) ([]string, error) {
	place, err := pointer.ParsePlace(kit.Pointer)
	if err != nil {
		return nil, usagef("the kit's pointer line: %w", err)
	}
	a.say("looking for current addresses at the kit's pointer, %s", place)
	return a.follow(ctx, &published{place: place}, kit.Entropy.OwnerKey().Public(), false)
}
