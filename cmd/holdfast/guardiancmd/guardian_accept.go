package guardiancmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"holdfast/app/invite"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/p2p/mailrpc"
	"holdfast/p2p/network/invitation"
	"holdfast/vault/guardian"
)

func askOwnerAgain() remedy.Remedy {
	return remedy.Stepf("call the owner, who makes a new one with %v", remedy.Command{"guardian", "invite", "NAME", "--again"})
}

func guardianAccept(a *cli.App) *cobra.Command {
	var file, address string
	c := &cobra.Command{
		Use: "accept [CODE]", Short: "become a guardian, with the line that an owner has sent", Args: cobra.ArbitraryArgs,
		Long: "Makes your key on this machine, unless you have one, and sends its public part to the owner. Read\n" +
			"the ten words to the owner by telephone. Once the vault names you, your next command finds it.\n\n" +
			"CODE is the line, or a file that holds it. Without CODE, paste it or give it on standard input.",
		Example: "  holdfast guardian accept hfinv1...",
		RunE: func(c *cobra.Command, args []string) error {
			if address = typed.Plain(address); address != "" && mailrpc.CheckAddress(address) != nil {
				return exit.BadValue("mail", mailrpc.CheckAddress(address))
			}
			m, err := guarding.Machine(a)
			if err != nil {
				return err
			}
			e, err := readLine(c.Context(), a, args)
			if err != nil {
				return guarding.Explain(err, askOwnerAgain())
			}
			got, err := m.Accept(c.Context(), e, file)
			if errors.Is(err, guardian.ErrManyKeys) {
				return exit.Usagef("--key is needed: %w", err)
			}
			if err != nil {
				return guarding.Explain(err, askOwnerAgain())
			}
			printAccepted(a, got)
			return noteMailOf(a, got.KeyFile, address)
		},
	}
	c.Flags().StringVar(&file, "key", "", "your key file, which is made if it does not exist (default: this machine's, in holdfast's home folder)")
	c.Flags().StringVar(&address, "mail", "", "your mail address, at which operators tell you of requests; see holdfast guardian mail")
	return c
}

func readLine(ctx context.Context, a *cli.App, args []string) (e invitation.Envelope, err error) {
	if len(args) > 1 || len(args) == 1 && args[0] != "-" || !a.CanAsk() {
		return invitation.Read(args, a.In)
	}
	err = a.AskHidden(ctx, "paste the line and press Enter", func(text string) (err error) {
		e, err = invitation.Open([]byte(text))
		return err
	})
	return e, err
}

func printAccepted(a *cli.App, got invite.Accepted) {
	a.Report(acceptedMessage{got.Name, got.Vault, got.Words, got.KeyFile, got.NewKey}, func() {
		a.Say("you have accepted as %s%s; call the owner, and read out these words:", visible.Name(got.Name), prose.Mark(got.Vault != "", ", for the vault "+visible.Name(got.Vault)))
		a.Printf("%s\n", got.Words)
		a.Say("your key is %s; keep it secret, and keep a copy elsewhere", got.KeyFile)
		a.Say("when the owner has added you, run: %v", remedy.Command{"guardian", "requests"})
	})
}
