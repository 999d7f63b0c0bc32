package guardiancmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"holdfast/app/guardians"
	"holdfast/app/invite"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
)

func guardianInvite(a *cli.App) *cobra.Command {
	var bootstrap []string
	var again, withdraw bool
	c := &cobra.Command{
		Use: "invite NAME", Short: "as the owner: make the line that invites a guardian", Args: cli.Exactly(1),
		Long: "Prints one line to send. The guardian gives it to holdfast guardian accept within 14 days; you need\n" +
			"not be online together, and the vault need not exist. Then compare words by telephone with\n" +
			"holdfast guardian verify NAME. Repeating the command prints the same line.",
		Example: "  holdfast guardian invite Anna\n  holdfast guardian invite Anna --bootstrap ADDR",
		RunE: func(c *cobra.Command, args []string) error {
			m, err := guarding.Machine(a)
			if err != nil {
				return err
			}
			if withdraw {
				return withdrawInvitation(c.Context(), a, m, args[0])
			}
			t := invite.Terms{Name: args[0], Vault: a.VaultRef(), Again: again}
			if t.Bootstrap, err = a.Addresses(bootstrap); err != nil {
				return err
			}
			i, err := guarding.Invite(c.Context(), a, m, t)
			if err == nil {
				printInvited(a, i)
			}
			return err
		},
	}
	f := c.Flags()
	f.StringSliceVar(&bootstrap, "bootstrap", nil, "address of a node, or a file with one address per line (default: this machine's closed network, or its vault's)")
	f.BoolVar(&again, "again", false, "withdraw the earlier invitation of this name, and make a new one")
	f.BoolVar(&withdraw, "withdraw", false, "only withdraw the invitation; a guardian whom the vault names stays one")
	return c
}

func withdrawInvitation(ctx context.Context, a *cli.App, m invite.Machine, name string) error {
	if err := m.Withdraw(ctx, name); err != nil {
		return guarding.Explain(err, guarding.InviteAgain(name))
	}
	a.Say("the invitation of %s is withdrawn", name)
	return nil
}

func printInvited(a *cli.App, i invite.Invitation) {
	a.Report(guarding.InvitationMessageOf(i), func() {
		if i.State == invite.Waiting {
			a.Printf("%s\n", i.Line)
			a.Say("send this line to %s, who has until %s to run: %v", i.Name, typed.FormatTime(i.Expires), remedy.Command{"guardian", "accept", "CODE"})
			a.Say("then call them, and run: %v", remedy.Command{"guardian", "verify", i.Name})
		} else {
			a.Printf("%v\n", guarding.Standing(i))
			a.Say("this invitation is used; if need be, %v", guarding.InviteAgain(i.Name))
			a.Say("if %s is a guardian and has lost the key: %v", i.Name, guarding.ReplaceCommand(i.Name))
		}
	})
}

func guardianInvitations(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "invitations", Short: "as the owner: list the invited, and who has accepted", Args: cli.Exactly(0),
		Long:    "Asks the nodes for answers. It also tells invited guardians of a vault, if that has failed before.",
		Example: "  holdfast guardian invitations",
		RunE: func(c *cobra.Command, _ []string) error {
			m, err := guarding.Machine(a)
			if err != nil {
				return err
			}
			all, failed := m.Invitations(c.Context())
			for _, i := range all {
				if failed = errors.Join(failed, i.Err); i.Err == nil {
					guarding.WarnOfNodes(a, i.Progress)
				}
				a.Reportf(guarding.InvitationMessageOf(i), "%v\n", guarding.Standing(i))
			}
			if len(all) == 0 && failed == nil {
				a.Say("this machine has invited no guardian; to do so: %v", remedy.Command{"guardian", "invite", "NAME"})
			}
			return guarding.Explain(failed, guarding.InviteAgain("NAME"))
		},
	}
}

func guardianVerify(a *cli.App) *cobra.Command {
	var words string
	c := &cobra.Command{
		Use: "verify NAME", Short: "as the owner: compare words with an invited guardian", Args: cli.Exactly(1),
		Long: "Call the guardian on a number that you already had, and have them read out the ten words that\n" +
			"holdfast guardian accept has shown. Equal words prove that the key is theirs. From then on\n" +
			"--guardian NAME names them in setup, vault create and vault change.",
		Example: "  holdfast guardian verify Anna\n  holdfast guardian verify Anna --words \"TEN WORDS\"",
		RunE: func(c *cobra.Command, args []string) error {
			m, err := guarding.Machine(a)
			if err != nil {
				return err
			}
			i, err := guarding.Verify(c.Context(), a, m, args[0], invite.Words(words))
			if err != nil {
				return err
			}
			a.Report(guarding.InvitationMessageOf(i), func() {
				a.Printf("%v\n", guarding.Standing(i))
				a.Say("%v", afterVerify(c.Context(), a, i))
			})
			return nil
		},
	}
	c.Flags().StringVar(&words, "words", "", "the ten words that the guardian has read out (default: ask on the terminal)")
	return c
}

// afterVerify says how a verified person becomes a guardian of this machine's vault.
func afterVerify(ctx context.Context, a *cli.App, i invite.Invitation) remedy.Remedy {
	add := remedy.Command{"vault", "change", "--add-guardian", i.Name, "--phrase-file", "KIT"}.Step()
	s, err := a.Open(ctx)
	if err != nil { // there is no vault yet, or there are several
		return remedy.Stepf("name them with --guardian %s in %v; or, if the vault exists: %v", shell.Quote(i.Name), remedy.Command{"setup", "PATH"}, add)
	}
	defer s.Close()
	switch _, serves := s.Replica.Charter().Guardian(i.Key); {
	case serves:
		return remedy.Stepf("the vault has this key already, so there is nothing to change")
	case guardians.Named(s.Replica.Charter(), i.Name):
		return remedy.Stepf("to request that this key replaces the old one: %v", guarding.ReplaceCommand(i.Name))
	case len(s.Replica.Charter().Guardians) == 0:
		return remedy.Stepf("a vault needs two guardians or more; when all are verified, name them in one command: %v",
			remedy.Command{"vault", "change", "--add-guardian", i.Name, "--add-guardian", "NAME", "--phrase-file", "KIT"})
	}
	return remedy.Stepf("next: %v; to take another guardian's place, use --replace-guardian OLD=%s instead", add, shell.Quote(i.Name))
}
