package gateways

import (
	"context"
	"errors"
	"fmt"

	"holdfast/bucket"
	"holdfast/bucket/changes"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/gateway"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

// Config returns the configuration for the vault that a command is about. It uses no network.
func Config(a *cli.App) (gateway.Config, error) {
	o, err := a.PromptOptions()
	c := gateway.Config{Options: o, Program: "holdfast " + cli.Version()}
	if err != nil {
		return c, err
	}
	h, err := cli.Home()
	if err != nil {
		return c, err
	}
	name, err := h.Find(a.VaultRef())
	if errors.Is(err, local.ErrNoVault) {
		err = fmt.Errorf("%w in %s", err, h.Dir)
	}
	if err != nil {
		return c, err
	}
	p, err := h.Load(name)
	if err != nil {
		return c, err
	}
	a.Hints.About(h, name, p.Vault)
	c.Home, c.Name = h, name
	for _, cause := range causes(nil) {
		c.Errors = append(c.Errors, cause.err)
	}
	for _, cause := range exit.Causes() {
		c.Errors = append(c.Errors, cause.Err)
	}
	return c, nil
}

// Owner reads the owner's key from --phrase-file, and checks it against the profile.
func Owner(a *cli.App, c gateway.Config, phrase string) (key ident.PrivateKey, err error) {
	kit, err := a.ReadKit(phrase)
	if err != nil {
		return key, err
	}
	profile, err := c.Home.Load(c.Name)
	if err != nil {
		return key, err
	}
	first, err := profile.FirstCharter()
	if err == nil && first.Owner != kit.Entropy.OwnerKey().Public() {
		err = fmt.Errorf("%w: they are not those of this vault", lookup.ErrWrongWords)
	}
	return kit.Entropy.OwnerKey(), err
}

// With calls use with a client for tasks. A command that writes, and finds no gateway on this machine, is the
// vault's writer meanwhile. Errors get their exit codes and hints.
func With(ctx context.Context, a *cli.App, writes bool, use func(*gateway.Client) error) error {
	return WithBelow(ctx, a, writes, changes.Place{}, use)
}

// WithBelow is With for tasks about one place. Without a gateway, a reader of some prefixes loads only their rows.
// Other readers keep a copy of the whole table for the next command.
func WithBelow(ctx context.Context, a *cli.App, writes bool, p changes.Place, use func(*gateway.Client) error) error {
	c, err := Config(a)
	if err != nil {
		return err
	}
	c.ReadOnly = !writes
	if c.ReadOnly && len(p.Prefixes) > 0 {
		c.Only = bucket.Select(p.Bucket, p.Prefixes...)
	}
	client, err := gateway.Connect(ctx, c)
	if err != nil {
		return explain(err, hintWriterForCommand())
	}
	err = use(client)
	WarnUncommitted(a, client.Close(ctx))
	return explain(err, hintWriterForCommand())
}

// WarnUncommitted tells of a store that has not closed well.
func WarnUncommitted(a *cli.App, closing error) {
	if closing != nil {
		a.Warn("the last writes are stored but not committed, so they are not audited or repaired yet; the next start of %v commits them (%v)",
			remedy.Command{"serve", "s3"}, closing)
	}
}
