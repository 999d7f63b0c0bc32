package guardiancmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"holdfast/app/invite"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/vault/guardian"
)

func assistAgain() remedy.Remedy {
	return remedy.Stepf("make a new line with %v", remedy.Command{"guardian", "assist", "--again"})
}

type assistFlags struct {
	key, words string
	again      bool
}

func guardianAssist(a *cli.App) *cobra.Command {
	var f assistFlags
	c := &cobra.Command{
		Use: "assist", Short: "help a person to recover a vault", Args: cli.Exactly(0),
		Long: "Prints one line to send to the person who recovers, who gives it to holdfast recover --guardian LINE.\n" +
			"You then compare ten words by telephone. Only after you confirm them is your share sent, sealed\n" +
			"for that person's machine. Your key stays here.\n\n" +
			"Enough shares let that person read ALL of the vault's data, and that cannot be taken back.\n\n" +
			"On a terminal the command waits and asks. Run it again after an interruption; the line lasts 3 days.",
		Example: "  holdfast guardian assist\n  holdfast guardian assist --words \"TEN WORDS\"",
		RunE: func(c *cobra.Command, _ []string) error {
			if f.again && f.words != "" {
				return exit.Usagef("--again cannot be used with --words")
			}
			m, err := guarding.Machine(a)
			if err != nil {
				return err
			}
			g, err := access.Guarded(a.VaultRef())
			if errors.Is(err, guardian.ErrNotGuarded) {
				return exit.WithRemedy(err, exit.NoVault, remedy.Stepf("let this machine note the vault first: %v", remedy.Command{"guardian", "confirm", "--key", "FILE"}))
			}
			if err != nil {
				return err
			}
			return guarding.Explain(assist(c.Context(), a, m, g, f), assistAgain())
		},
	}
	fl := c.Flags()
	fl.StringVar(&f.key, "key", "", guarding.KeyHelp)
	fl.StringVar(&f.words, "words", "", "send your share to the person who has read out these ten words (default: ask on the terminal)")
	fl.BoolVar(&f.again, "again", false, "withdraw the earlier line, and make a new one")
	return c
}

func assist(ctx context.Context, a *cli.App, m invite.Machine, g guardian.Guarded, f assistFlags) (err error) {
	var s invite.Assistance
	words := invite.Words(f.words)
	if words == "" {
		if s, err = offerHelp(ctx, a, m, g, f); err != nil || !a.IsInteractive() || s.State == invite.Verified {
			return err
		}
		cli.Writef(a.Err, "Have the words on their screen read out.\n")
		if words, err = guarding.ConfirmedWords(ctx, a, s.Answers, "Do you hear exactly these words, from a person who may have all the data? Type yes to send your share:"); err != nil {
			return err
		}
	}
	if s, err = m.Give(ctx, g.Vault, words); err == nil {
		printAssistance(a, s)
	}
	return err
}

// offerHelp shows her line. On a terminal it returns when that has an answer.
func offerHelp(ctx context.Context, a *cli.App, m invite.Machine, g guardian.Guarded, f assistFlags) (s invite.Assistance, err error) {
	if f.key == "" {
		if f.key, err = guardian.StoreIn(m.Home.Dir).KeyFor(g.Vault); err != nil {
			return s, exit.Usagef("--key is needed: %w", err)
		}
	}
	if s, err = m.Assist(ctx, g, cli.Absolute(f.key), f.again); err != nil {
		return s, err
	}
	guarding.WarnOfNodes(a, s.Progress)
	printAssistance(a, s)
	for a.IsInteractive() && s.State == invite.Waiting {
		if err := guarding.Pause(ctx); err != nil {
			return s, err
		}
		if !m.Assisting(g.Vault) {
			return s, exit.WithHint(errors.New("the line has expired without an answer"), exit.Forbidden, "run the same command again for a new one")
		}
		if now, err := m.Assist(ctx, g, cli.Absolute(f.key), false); err == nil { // the network may come back
			s = now
		}
	}
	return s, nil
}

func printAssistance(a *cli.App, s invite.Assistance) {
	danger := fmt.Sprintf("with the shares of %d guardians, that person can read ALL data of the vault %s, and that cannot be taken back; "+
		"call them on a number that you already had, and help only if you know the voice", s.Needed, visible.Name(s.Vault))
	a.Report(assistanceMessage{s.Vault, s.Line, cli.Time(s.Expires), s.State, len(s.Answers), s.Needed, danger}, func() {
		switch s.State {
		case invite.Verified:
			a.Printf("sent: your share of the vault %s went to the person whose words you confirmed\n", visible.Name(s.Vault))
			a.Say("to help with another recovery, %v", assistAgain())
			return
		case invite.Waiting:
			a.Printf("%s\n", s.Line)
			a.Say("send this line to the person who recovers, who has until %s to run: %v", typed.FormatTime(s.Expires), remedy.Command{"recover", "--guardian", "LINE"})
		case invite.Contested:
			a.Warn("the line has %d different answers, so another person has read it too; none is taken by default", len(s.Answers))
		default:
			a.Say("the line has been answered")
		}
		a.Warn("%s", danger)
		if !a.IsInteractive() {
			a.Say("to send your share, give the ten words that they read out: %v", remedy.Command{"guardian", "assist", "--words", "WORDS"})
		} else if s.State == invite.Waiting {
			a.Say("waiting for the answer; you can press Ctrl-C, and run this command again later")
		}
	})
}
