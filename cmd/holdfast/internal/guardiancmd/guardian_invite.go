package guardiancmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/internal/vault/invite"
	"holdfast/internal/visible"
)

func inviteAgain(name string) string {
	return "make a new line with holdfast guardian invite " + shell.Quote(name) + " --again"
}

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
			m, err := Machine(a)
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
			i, err := Invite(c.Context(), a, m, t)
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

// Invite makes an invitation, or returns the earlier one of that name.
func Invite(ctx context.Context, a *cli.App, m invite.Machine, t invite.Terms) (invite.Invitation, error) {
	i, err := m.Invite(ctx, t)
	if err == nil {
		warnOfNodes(a, i.Progress)
	}
	return i, Explain(err, inviteAgain(t.Name))
}

func withdrawInvitation(ctx context.Context, a *cli.App, m invite.Machine, name string) error {
	if err := m.Withdraw(ctx, name); err != nil {
		return Explain(err, inviteAgain(name))
	}
	a.Say("the invitation of %s is withdrawn", name)
	return nil
}

func printInvited(a *cli.App, i invite.Invitation) {
	switch {
	case a.JSON:
		a.Emit(invitationMessageOf(i))
	case i.State == invite.Waiting:
		a.Printf("%s\n", i.Line)
		a.Say("send this line to %s, who has until %s to run: holdfast guardian accept CODE", i.Name, typed.FormatTime(i.Expires))
		a.Say("then call them, and run: holdfast guardian verify %s", shell.Quote(i.Name))
	default:
		a.PrintHint("%s", Standing(i))
		a.Say("this invitation is used; if need be, %s", inviteAgain(i.Name))
	}
}

// Standing says in one line what has become of an invitation, and what is next.
func Standing(i invite.Invitation) string {
	name, arg := visible.Name(i.Name), shell.Quote(i.Name)
	switch {
	case i.State == invite.Verified && len(i.Answers) > 1:
		return name + " is verified; another key has answered the line too, and is not used"
	case i.State == invite.Verified:
		return name + " is verified"
	case i.Err != nil:
		return name + " may have answered; the nodes could not be asked"
	case i.State == invite.Answered:
		return name + " has accepted; call them, and run: holdfast guardian verify " + arg
	case i.State == invite.Contested:
		return fmt.Sprintf("%s: %d DIFFERENT KEYS have answered, and none is taken; call them, and run: holdfast guardian verify %s", name, len(i.Answers), arg)
	case i.State == invite.Expired:
		return name + " did not answer in time; to make a new line: holdfast guardian invite " + arg
	}
	return name + " has not answered yet; the line lasts until " + typed.FormatTime(i.Expires)
}

func guardianInvitations(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "invitations", Short: "as the owner: list the invited, and who has accepted", Args: cli.Exactly(0),
		Long:    "Asks the nodes for answers. It also tells invited guardians of a vault, if that has failed before.",
		Example: "  holdfast guardian invitations",
		RunE: func(c *cobra.Command, _ []string) error {
			m, err := Machine(a)
			if err != nil {
				return err
			}
			all, failed := m.Invitations(c.Context())
			for _, i := range all {
				if failed = errors.Join(failed, i.Err); i.Err == nil {
					warnOfNodes(a, i.Progress)
				}
				if a.JSON {
					a.Emit(invitationMessageOf(i))
				} else {
					a.PrintHint("%s", Standing(i))
				}
			}
			if len(all) == 0 && failed == nil {
				a.Say("this machine has invited no guardian; to do so: holdfast guardian invite NAME")
			}
			return Explain(failed, inviteAgain("NAME"))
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
			m, err := Machine(a)
			if err != nil {
				return err
			}
			i, err := Verify(c.Context(), a, m, args[0], invite.Words(words))
			switch {
			case err != nil:
				return err
			case a.JSON:
				a.Emit(invitationMessageOf(i))
			default:
				a.Printf("%s\n", Standing(i))
				a.Say("name them with --guardian %s in holdfast setup PATH; or, if the vault exists: holdfast vault change --add-guardian %[1]s --phrase-file KIT", shell.Quote(i.Name))
			}
			return nil
		},
	}
	c.Flags().StringVar(&words, "words", "", "the ten words that the guardian has read out (default: ask on the terminal)")
	return c
}

// Verify takes the key that has some words. Without words it asks on the terminal.
func Verify(ctx context.Context, a *cli.App, m invite.Machine, name string, words invite.Words) (i invite.Invitation, err error) {
	if words == "" {
		switch i, err = m.Invitation(ctx, name); {
		case i.State == invite.Verified:
			return i, nil
		case err != nil:
			return i, Explain(err, inviteAgain(name))
		case len(i.Answers) == 0:
			return i, exit.WithHint(cli.Waiting{Err: errors.New(Standing(i))}, exit.Forbidden, "the guardian runs holdfast guardian accept CODE; then run this command again")
		case !Asks(a):
			return i, exit.Usagef("--words is needed without a terminal: the ten words that %s reads out", name)
		}
		cli.Writef(a.Err, "Call %s on a number that you already had, and have the words on their screen read out.\n", i.Name)
		if words, err = confirmedWords(ctx, a, i.Answers, "Do you hear exactly these words? Type yes:"); err != nil {
			return i, err
		}
	}
	i, err = m.Verify(ctx, name, words)
	return i, Explain(err, inviteAgain(name))
}

// Declined reports whether Verify has failed only because the words were not confirmed, or were wrong.
func Declined(err error) bool {
	return errors.Is(err, errUnconfirmed) || errors.Is(err, invite.ErrWords)
}
