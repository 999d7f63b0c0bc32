package vaultcmd

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/vaulttext"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/devices"
)

// renewFlags are the flags of `vault device renew`.
type renewFlags struct{ expires, quota, phrase string }

func deviceRenew(a *cli.App) *cobra.Command {
	var f renewFlags
	c := &cobra.Command{
		Use: "renew DEVICE --phrase-file FILE", Short: "give a device a new end date or quota", Args: cli.Exactly(1),
		Long: "DEVICE is a name, a key, or the beginning of a key. It keeps its rights, and takes up the new\n" +
			"grant by itself, also if the old one has ended. This needs the recovery kit and a quorum of the\n" +
			"members. A revoked device cannot be renewed.",
		Example: "  holdfast vault device renew web-01 --expires 1y --phrase-file kit.txt",
		RunE: func(c *cobra.Command, args []string) error {
			return renewDevice(c.Context(), a, args[0], f)
		},
	}
	fl := c.Flags()
	fl.StringVar(&f.expires, "expires", "", "when its rights expire: 1y from now, 2027-12-31, or never (default: unchanged)")
	cli.SizeFlag(fl, &f.quota, "quota", "", "space for the device's shards, redundancy included, such as 500GB; 0 for no limit (default: unchanged)")
	fl.StringVar(&f.phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
	return c
}

func (f renewFlags) terms() (t devices.Terms, err error) {
	if f.expires == "" && f.quota == "" {
		return t, exit.Usagef("--expires or --quota is needed")
	}
	if f.expires != "" {
		t.Life = new(time.Duration)
	}
	if f.expires != "" && f.expires != "never" {
		if *t.Life, err = cli.ParseLife(f.expires, time.Now()); err != nil {
			return t, err
		}
		if *t.Life == 0 {
			return t, exit.Usagef("--expires must be longer than 0, or never")
		}
	}
	if f.quota != "" {
		t.Quota = new(int64)
		*t.Quota, err = cli.ParseQuota(f.quota)
	}
	return t, err
}

func renewDevice(ctx context.Context, a *cli.App, ref string, f renewFlags) error {
	terms, err := f.terms()
	if err != nil {
		return err
	}
	s, kit, err := openAsOwner(ctx, a, f.phrase)
	if err != nil {
		return err
	}
	defer s.Close()
	g, err := s.Registry.RenewDevice(ctx, kit.Entropy, ref, terms)
	if errors.Is(err, devices.ErrEnded) {
		return exit.WithHint(err, exit.Usage, "add --expires 1y, or another time")
	}
	if err != nil {
		return err
	}
	a.Report(renewedMessage{vaulttext.GrantFieldsOf(g), vaulttext.GrantLimitsOf(g)}, func() {
		until := "without an end"
		if g.Expires != 0 {
			until = "until " + typed.FormatTime(ledger.Time(g.Expires))
		}
		a.Printf("device %s has %s rights %s\n", g.Name, g.Rights, until)
	})
	return nil
}
