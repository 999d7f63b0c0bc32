package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"holdfast/ledger"
	"holdfast/vault/catalog"
	"holdfast/vault/devices"
)

// recoverLife is how long a recovered machine may read before it has to show the
// words again.
const recoverLife = 30 * 24 * time.Hour

// recoverFlags are how a recovery was typed, from the network or from disks.
type recoverFlags struct {
	phrase, name      string
	bootstrap, shares []string
	restore           restoreFlags // of all hosts; restore.options.Target is --target, and may be empty
}

func recoverCommand(a *app) *cobra.Command {
	f := recoverFlags{restore: restoreFlags{allHosts: true, overwrite: "if-changed", reportAll: true}}
	c := &cobra.Command{
		Use: "recover [VAULT] --phrase-file FILE | --share FILE --share FILE", Short: "recover a vault on a new machine, with the kit or with guardians", GroupID: groupRecovery, Args: between(0, 1),
		Long: "Finds the vault, verifies its history from the first charter on, reports whether newer snapshots\n" +
			"may exist, and gives this machine read access. With --phrase-file, FILE is the recovery kit or a\n" +
			"file with only the 24 words. With --share, each FILE comes from a guardian: the output of\n" +
			"holdfast guardian share show, or the guardian's key file. Then run holdfast snapshots and\n" +
			"holdfast restore, or give --target to restore the newest snapshots of all hosts at once.",
		Example: "  holdfast recover --phrase-file kit.txt --target /srv/restore\n  holdfast recover --phrase-file words.txt --bootstrap /ip4/192.0.2.1/tcp/4710/p2p/12D3Koo...\n" +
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
	fl.StringVar(&f.restore.options.Target, "target", "", "also restore the newest snapshot of every host and source, into DIR/HOST")
	f.restore.worstDayFlags(c)
	a.lineFlags(c)
	return a.withOffline(c, &f)
}

// read checks the flags, and completes f.restore.options.
func (f *recoverFlags) read() error {
	if r := &f.restore; r.options.Target == "" && len(r.first) == 0 && !r.options.Partial && r.report == "" {
		return nil
	}
	return f.restore.read(catalog.Latest)
}

// recoverOnline gives this machine read access through the network, and restores if there is a target.
func (a *app) recoverOnline(ctx context.Context, args []string, f recoverFlags) error {
	claim, err := a.claimFrom(ctx, f.phrase, f.shares, args, f.bootstrap, f.name)
	if err != nil {
		return err
	}
	claim.Life = recoverLife
	h, err := home()
	if err != nil {
		return err
	}
	got, err := devices.Claim(ctx, h, claim)
	if err != nil {
		return err
	}
	if err := a.claimed(ctx, h, got, ledger.Read, "recover"); err != nil || f.restore.options.Target == "" {
		return err
	}
	a.vault = got.Profile.Name
	return a.restore(ctx, catalog.Latest, f.restore)
}
