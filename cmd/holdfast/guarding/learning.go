package guarding

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/app/invite"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/vault/guardian"
)

// Learning makes a guardian's command first take up the vaults that her invitations have led to.
// With all it also offers the further vaults of those invitations.
func Learning(a *cli.App, c *cobra.Command, all bool) *cobra.Command {
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		m, err := Machine(a)
		if err != nil || a.CheckOnly || Protects(c.Name()) && (m.Guards() || c.Flags().Changed("bootstrap")) {
			return run(c, args)
		}
		learned, err := m.Learn(c.Context(), all)
		if err != nil {
			a.Warn("%v", err)
		}
		for _, l := range learned {
			if sayLearned(a, l); l.Further > 0 && !all {
				a.Say("its owner asks you to guard %s; to decide: %v", prose.Plural(l.Further, "more vault"), remedy.Command{"guardian", "confirm"})
			}
		}
		if all {
			if err := offerFurther(c.Context(), a, m); err != nil {
				return err
			}
		}
		offline := c.Name() == "mail" && (len(args) > 0 || c.Flags().Changed("remove"))
		if pending := m.Pending(); len(pending) > 0 && !offline && knowsNoVault(a, c, m) {
			return exit.WithHint(cli.Waiting{Err: errors.New("no vault names you as a guardian yet")}, exit.NoVault,
				fmt.Sprintf("the owner adds you after hearing your words: %s", pending[0].Words))
		}
		return run(c, args)
	}
	return c
}

// Protects reports whether a verb keeps data. No other vault may be able to prevent it.
func Protects(verb string) bool { return verb == string(ledger.Veto) || verb == VerbUndo }

func sayLearned(a *cli.App, l invite.Learned) {
	a.Say("you now guard the vault %s: share %d of %d is right, and the operators have your confirmation", visible.Name(l.Name), l.Index, l.Of)
}

// offerFurther takes the further vaults to which she agrees, or the one whose ID --vault gives.
func offerFurther(ctx context.Context, a *cli.App, m invite.Machine) error {
	ref := typed.Plain(a.VaultRef())
	for _, v := range m.Further(ctx) {
		first, _ := access.Guarded(v.After.String())
		asks := fmt.Sprintf("the person who invited you%s asks you to guard another vault%s", prose.Mark(first.Name != "", " to "+visible.Name(first.Name)),
			prose.Mark(v.Name != "", ", "+visible.Name(v.Name)))
		switch {
		case ref == v.Vault.String():
		case ref != "":
			continue
		case !a.IsInteractive():
			a.Warn("%s; to agree: %v", asks, remedy.Command{"guardian", "confirm", "--vault", v.Vault.String()})
			continue
		default:
			a.Say("%s (%s); its operators would get your mail address", asks, v.Vault)
			said, err := a.AskLine(ctx, "Guard it? Type yes to agree:")
			if err != nil {
				return err
			}
			if !strings.EqualFold(said, "yes") {
				continue
			}
		}
		if l, err := m.Take(ctx, v); err != nil {
			a.Warn("%v", err)
		} else {
			sayLearned(a, l)
		}
	}
	return nil
}

// knowsNoVault reports whether neither this machine nor the command line names a vault.
func knowsNoVault(a *cli.App, c *cobra.Command, m invite.Machine) bool {
	own, _ := m.Home.Names() // the command itself reports a home that cannot be read
	_, err := access.Guarded("")
	return len(own) == 0 && errors.Is(err, guardian.ErrNotGuarded) && a.VaultRef() == "" &&
		!c.Flags().Changed("key") && !c.Flags().Changed("bootstrap") && !c.Flags().Changed("phrase-file")
}
