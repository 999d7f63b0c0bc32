package guardiancmd

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/guardian"
	"holdfast/vault/replica/lookup"
)

func guardianConfirm(a *cli.App) *cobra.Command {
	var f access.PlaceFlags
	var name string
	c := &cobra.Command{
		Use: "confirm", Short: "verify your share, and record a confirmation with the operators", Args: cli.Exactly(0),
		Long: "Fetches the vault's rules, decrypts and verifies your share, and sends the members a signed\n" +
			"confirmation, which holdfast status shows with its age. The confirmation reveals nothing about\n" +
			"the share. Confirm when you become a guardian, whenever the guardians change, and once a year.\n" +
			"It also states that your program can watch the vault after an upgrade of its rules.\n\n" +
			"Works on any machine, given the vault's ID and the address of a node. Both are then saved in the\n" +
			"key file, so that enough key files alone can recover the vault. This machine also notes the vault\n" +
			"and the key file's path, so that your later commands need neither.\n\n" +
			"If an owner who has invited you asks you to guard further vaults, it names each and asks.",
		Example: "  holdfast guardian confirm --key anna.key --vault VAULT --bootstrap ADDR --name Shop\n  holdfast guardian confirm",
		RunE: func(c *cobra.Command, _ []string) error {
			if name != "" && len(access.Vaults(a, f)) > 1 {
				return exit.Usagef("--name is for one vault; name it with --vault")
			}
			return access.EachGuarded(a, f, func(string) error { return confirmShare(c.Context(), a, f, typed.Name(name)) })
		},
	}
	f.Add(c)
	c.Flags().StringVar(&f.Key, "key", "", guarding.KeyHelp)
	c.Flags().StringVar(&name, "name", "", "what you call the vault on this machine (default: its earlier name, or one made from its ID)")
	return c
}

func confirmShare(ctx context.Context, a *cli.App, f access.PlaceFlags, name string) error {
	key, err := access.GuardianKey(a, &f)
	if err != nil {
		return err
	}
	v, err := access.Visit(ctx, a, f)
	if err != nil {
		return err
	}
	defer v.Close()
	share, kept, err := v.Confirm(ctx, key)
	if errors.Is(err, ledger.ErrExpired) || errors.Is(err, ledger.ErrSuperseded) {
		return exit.WithHint(err, exit.Clock, "correct this machine's clock: the operators compare the time with their own, and with your last confirmation")
	}
	if err != nil {
		return err
	}
	defer handOnMail(ctx, a, v, key)
	ch := v.Charter()
	if err := guardian.Remember(f.Key, v.Place()); err != nil {
		a.Warn("could not save the vault's ID in the key file; recovery with it will need the ID and --bootstrap: %v", err)
	}
	guarded, err := access.Guard(name, f.Key, v.Place())
	if err != nil {
		a.Warn("this machine has not noted the vault, so your commands still need --key: %v", err)
	}
	a.Report(confirmationMessage{
		Vault: ch.ID().String(), VaultName: guarded.Name, Charter: ch.Number, Name: key.Name, Key: key.Public().Key.String(),
		Index: share.Index, Of: share.Of, Threshold: share.Threshold, Kept: kept, Members: len(ch.Members),
	}, func() {
		a.Printf("confirmed: share %d of %d is right; %d of %d members have your confirmation\n", share.Index, share.Of, kept, len(ch.Members))
		if err == nil && cli.Terminal(a.Err) { // a yearly timer stays silent
			access.HintsForVisit(a, lookup.Lookup{Vault: ch.ID()}, f)
			a.Say("you guard the vault %s on this machine; to see what waits: %v", visible.Name(guarded.Name), remedy.Command{"guardian", "requests"})
		}
	})
	return nil
}

func guardianList(a *cli.App) *cobra.Command {
	var f access.PlaceFlags
	c := &cobra.Command{
		Use: "list", Short: "list the guardians, whether each has confirmed their share, and who would tell them", Args: cli.Exactly(0),
		Long:    "Works on any machine, given the vault's ID and the address of a node.",
		Example: "  holdfast guardian list --vault VAULT --bootstrap ADDR",
		RunE: func(c *cobra.Command, _ []string) error {
			several := len(access.Vaults(a, f)) > 1
			return access.EachVault(a, f, func(name string) error {
				v, err := access.Visit(c.Context(), a, f)
				if err != nil {
					return err
				}
				defer v.Close()
				all, err := v.Confirmations(c.Context())
				if err != nil {
					return err
				}
				if several {
					a.Say("vault %s:", visible.Name(name))
				}
				PrintGuardianList(a, v.Charter(), all, v.Told(c.Context()))
				return nil
			})
		},
	}
	f.Add(c)
	return c
}

// PrintGuardianList has a line for each guardian. Those of a charter that gives nobody a
// share have nothing to confirm.
func PrintGuardianList(a *cli.App, ch ledger.Charter, all []requests.Confirmed, told requests.Told) {
	if len(all) == 0 {
		for _, g := range ch.Guardians {
			all = append(all, requests.Confirmed{Name: g.Name, Key: g.Key})
		}
	}
	now := time.Now()
	messageOf := func(g requests.Confirmed) cli.Message {
		m := guarding.GuardianMessageOf(g, now)
		m.ToldBy = toldBy(told, g.Key)
		return m
	}
	a.ReportEach(all, messageOf, func() {
		a.Printf("%s\n", guarding.GuardedBy(ch))
		for _, g := range all {
			word := guarding.ConfirmedText(g, now)
			a.Printf("  guardian %-16s %s   %s\n", visible.Name(g.Name), g.Key.String(), prose.Mark(len(ch.Secret) > 0, word))
		}
		if len(ch.Secret) > 0 {
			a.Printf("%v\n", guarding.SharesLine(ch, all))
		}
		guarding.PrintTold(a, told)
	})
}
