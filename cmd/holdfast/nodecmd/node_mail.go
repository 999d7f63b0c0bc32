package nodecmd

import (
	"context"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/nodeconfig"
)

// nodeMailMessage is printed by node mail.
type nodeMailMessage struct {
	Dir       string `json:"dir"`       // the node's folder
	Guardians bool   `json:"guardians"` // node.toml allows mail to guardians
	Live      bool   `json:"live"`      // the node was restarted, and goes by it
}

func (nodeMailMessage) MessageType() string { return "node_mail" }

func nodeMail(a *cli.App) *cobra.Command {
	var dir string
	var off bool
	var m thisnode.Mail
	c := &cobra.Command{
		Use: "mail [ADDRESS]", Short: "let the node mail its alarms to you, and warn guardians of requests", Args: cli.Between(0, 1),
		Long: "ADDRESS is your own, and can be left out if node.toml has one. The command sends it a test message,\n" +
			"writes [notify] in node.toml, and restarts the node's service. Guardians then give their addresses\n" +
			"with holdfast guardian mail.",
		Example: "  holdfast node mail me@example.org --smtp mail.example.org:465 \\\n    --smtp-user me@example.org --smtp-password-file password.txt\n  holdfast node mail --off",
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 1 {
				m.Address = args[0]
			}
			if off && (len(args) > 0 || m.NamesServer()) {
				return exit.Usagef("--off takes no address and no mail server")
			}
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			if err := setMail(c.Context(), a, dir, &m, off); err != nil {
				return err
			}
			reportMail(c.Context(), a, dir, off)
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	m.ServerFlags(c.Flags())
	c.Flags().BoolVar(&off, "off", false, "write to no guardians any more; your own alarms go on")
	return c
}

func setMail(ctx context.Context, a *cli.App, dir string, m *thisnode.Mail, off bool) error {
	c, err := nodeconfig.ReadConfig(dir)
	if err != nil {
		return err
	}
	if off {
		c.Notify.MailGuardians = false
		return nodeconfig.WriteConfig(dir, c)
	}
	if m.Address == "" && len(c.Notify.Mail) == 0 {
		if a.IsInteractive() {
			err = m.Ask(ctx, a)
		}
		if err != nil || m.Address == "" {
			return errors.Join(err, exit.WithRemedy(errors.New("your own mail address is needed"), exit.Usage, thisnode.HintMail().Step()))
		}
	}
	if err := thisnode.TryMail(ctx, a, m.Over(c.Notify).In(dir)); err != nil {
		return err
	}
	return m.Save(dir)
}

// reportMail restarts a running node. If that fails the setting is saved all the same, so it only warns.
func reportMail(ctx context.Context, a *cli.App, dir string, off bool) {
	_, err := node.Ask(ctx, dir)
	if err == nil {
		err = checkRestart(ctx, dir)
	}
	if err == nil {
		_, err = restartService(ctx, dir, os.Geteuid() != 0)
	}
	a.Reportf(nodeMailMessage{Dir: dir, Guardians: !off, Live: err == nil},
		"mail to guardians is %s%s\n", map[bool]string{true: "off", false: "on"}[off], prose.Mark(err != nil, " from the node's next start"))
	if err != nil && !errors.Is(err, node.ErrNotRunning) {
		a.Warn("%v; %v", err, exit.Explain(err).Hint)
	}
	if !off {
		a.Say("next: each guardian runs: %v", remedy.Command{"guardian", "mail", "ADDRESS"})
	}
}
