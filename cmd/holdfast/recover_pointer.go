package main

import (
	"context"
	"errors"
	"fmt"
	"net"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/vault/pointer"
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
