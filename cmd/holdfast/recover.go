package main

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/vault/catalog"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/lookup"
)

// recoverLife is how long a recovered machine may read before it has to show the
// words again.
const recoverLife = 30 * 24 * time.Hour

// recoverFlags are how a recovery was typed, from the network or from disks.
type recoverFlags struct {
	phrase, name      string
	bootstrap, shares []string
	pointer           string
	published         published    // what pointer names
	restore           restoreFlags // of all hosts; restore.options.Target is --target, and may be empty
}

func recoverCommand(a *app) *cobra.Command {
	f := recoverFlags{restore: restoreFlags{allHosts: true, reportAll: true}}
	c := &cobra.Command{
		Use: "recover [VAULT] [--phrase-file FILE | --share FILE --share FILE]", Short: "recover a vault on a new machine, with the kit or with guardians", GroupID: groupRecovery, Args: between(0, 1),
		Long: "Finds the vault, verifies its history from the first charter on, reports whether newer snapshots\n" +
			"may exist, and gives this machine read access. With --phrase-file, FILE is the recovery kit or a\n" +
			"file with only the 24 words. With --share, each FILE comes from a guardian: the output of\n" +
			"holdfast guardian share show, or the guardian's key file. With neither, it asks on the terminal,\n" +
			"where you can type, paste or scan them.\n\n" +
			"With --target it also restores the newest snapshots of all hosts, and the same command continues\n" +
			"after an interruption. It keeps files that were changed since, and exits with 3 unless --overwrite\n" +
			"is given. Without --target, run holdfast snapshots and holdfast restore next.",
		Example: "  holdfast recover --phrase-file kit.txt --target /srv/restore --first '*.sql'\n  holdfast recover --pointer holdfast.example.com\n  holdfast recover --phrase-file words.txt --bootstrap /ip4/192.0.2.1/tcp/4710/p2p/12D3Koo...\n" +
			"  holdfast recover --share anna.txt --share ben.txt\n  holdfast recover VAULT --share anna.key --share ben.txt --bootstrap ADDR",
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.read(); err != nil {
				return err
			}
			return a.recoverOnline(c.Context(), args, f)
		},
	}
	fl := c.Flags()
	fl.StringVar(&f.phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
	fl.StringArrayVar(&f.shares, "share", nil, "a guardian's share or key file; repeat for each guardian; - for standard input")
	fl.StringVar(&f.name, "name", "", "name of the vault on this machine (default: the name it already has)")
	fl.StringSliceVar(&f.bootstrap, "bootstrap", nil, "address of a node (multiaddr), or a file with one address per line")
	fl.StringVar(&f.pointer, "pointer", "", "DNS name or URL where the owner has published the output of holdfast vault pointer (default: the kit's, if its addresses fail)")
	fl.StringVar(&f.restore.options.Target, "target", "", "also restore the newest snapshot of every host and source, into DIR/HOST")
	fl.StringVar(&f.restore.overwrite, "overwrite", "if-newer", overwriteHelp+"; without it, files that differ are kept")
	fl.Lookup("overwrite").DefValue = "" // or help shows it
	f.restore.worstDayFlags(c)
	a.lineFlags(c)
	run := a.withOffline(c, &f).RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if fl.Changed("target") && f.restore.options.Target == "" {
			return usagef("--target: %w", errEmptyValue)
		}
		f.restore.chosen = fl.Changed("overwrite")
		f.restore.options.KeepOlder = !f.restore.chosen
		return run(c, args)
	}
	return c
}

// read checks the flags, and completes f.restore.options.
func (f *recoverFlags) read() error {
	if err := f.readPlace(); err != nil {
		return err
	}
	if r := &f.restore; r.options.Target == "" && len(r.first) == 0 && !r.options.Partial && r.report == "" && !r.chosen {
		return nil
	}
	return f.restore.read(catalog.Latest)
}

// recoverOnline gives this machine read access through the network, and restores if there is a target.
func (a *app) recoverOnline(ctx context.Context, args []string, f recoverFlags) error {
	claim, err := a.claimFrom(ctx, args, f)
	if err != nil {
		return err
	}
	restores := f.restore.options.Target != ""
	claim.Life, claim.Resume = recoverLife, restores
	h, err := home()
	if err != nil {
		return err
	}
	got, err := a.findAndClaim(ctx, h, claim)
	if err != nil {
		return err
	}
	if !restores {
		return a.claimed(ctx, h, got, ledger.Read, "recover")
	}
	a.vault = got.Profile.Name
	s, st, err := a.syncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{Brief: true})
	if err != nil {
		return err
	}
	got.Standing = st
	a.printClaimed(got, len(all), ledger.Read, "recover")
	return a.restoreIn(ctx, s, st, catalog.Latest, f.restore)
}

// claimFrom gathers what recover works with: the words, from the owner or from guardians, and where
// to find a node.
func (a *app) claimFrom(ctx context.Context, args []string, f recoverFlags) (c devices.ClaimOptions, err error) {
	c = devices.ClaimOptions{Rights: ledger.Read, Name: f.name, Device: hostname(), Options: a.options()}
	c.Options.Unheard = a.unheardOnce()
	if len(args) == 1 {
		if c.Vault, err = ident.ParseCID(args[0]); err != nil {
			return c, usagef("VAULT: %w", err)
		}
	}
	if c.Bootstrap, err = a.addresses(f.bootstrap); err != nil {
		return c, err
	}
	s, err := a.readSecrets(ctx, f.phrase, f.shares)
	if err != nil {
		return c, err
	}
	if c.Bootstrap, err = a.waysIn(ctx, &f, s, c.Bootstrap); err != nil {
		return c, err
	}
	if f.pointer != "" {
		s.kit.Pointer = "" // the flag replaces it
	}
	if c.Kit = s.kit; len(s.shares) == 0 {
		return c, nil
	}
	if c.Kit, err = a.combine(ctx, c, s); err == nil {
		if len(args) == 0 {
			a.warnOfUnnamed(s.shares)
		}
		a.checkPointer(f.published, c.Kit.Entropy.OwnerKey().Public())
	}
	return c, err
}

// unheardOnce returns a function that names silent addresses at its first call. Their operators' names are
// known only when the vault is found.
func (a *app) unheardOnce() func([]string) {
	var once sync.Once
	return func(addrs []string) {
		once.Do(func() { a.warn("no answer yet from %s; still trying", some(addrs)) })
	}
}

// waysIn adds the addresses of --pointer to those given. If there are none at all, it asks a person who
// has typed the secrets.
func (a *app) waysIn(ctx context.Context, f *recoverFlags, s secrets, given []string) ([]string, error) {
	known := len(given)+s.addresses() > 0
	switch {
	case f.pointer != "":
	case known || s.kit.Pointer != "":
		return given, nil
	case !s.typed && len(s.shares) > 0:
		return nil, errNoAddress()
	case !s.typed:
		return nil, usagef("--bootstrap is needed: the file holds no bootstrap line")
	default:
		answer, err := a.askUntil(ctx, "address of a node, or the DNS name or URL of a pointer", func(text string) error {
			if p2p.CheckAddress(text) == nil {
				return nil
			}
			f.pointer = text
			return f.readPlace()
		})
		if err != nil || p2p.CheckAddress(answer) == nil {
			return []string{answer}, err
		}
	}
	var owner ident.PublicKey
	if len(s.shares) == 0 {
		owner = s.kit.Entropy.OwnerKey().Public()
	}
	more, err := a.follow(ctx, &f.published, owner, known)
	return append(given, more...), err
}

// combine opens the vault's secret with what guardians bring.
func (a *app) combine(ctx context.Context, c devices.ClaimOptions, s secrets) (local.Kit, error) {
	r := devices.Recovery{Lookup: lookup.Lookup{Vault: c.Vault, Bootstrap: c.Bootstrap, Options: c.Options}, Contributions: s.shares}
	kit, err := r.Kit(ctx)
	if !s.typed || !errors.Is(err, devices.ErrUnnamed) {
		return kit, err
	}
	if _, err := a.askUntil(ctx, "the vault's ID, which begins with baf", func(text string) (err error) {
		r.Vault, err = ident.ParseCID(text)
		return err
	}); err != nil {
		return kit, err
	}
	return r.Kit(ctx)
}
