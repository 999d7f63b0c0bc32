package friendcmd

import (
	"errors"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/offsite/friend"
	"holdfast/vault/local"
)

// WithKept makes status show the kept copies on a machine that has no vault. The exit code and the JSON still
// say that there is none: a script that watches a vault must not take a friend's copy for it.
func WithKept(a *cli.App, status *cobra.Command) *cobra.Command {
	ofVault := status.RunE
	status.Long += "\n\nA machine without a vault shows the copies that it keeps for friends, and exits with 10."
	status.RunE = func(c *cobra.Command, args []string) error {
		err := ofVault(c, args)
		if !errors.Is(err, local.ErrNoVault) || a.VaultRef() != "" || a.JSON {
			return err
		}
		h, _ := cli.Home() // status has looked for vaults there
		k := &keeping{App: a, home: friend.Home{Dir: cli.Absolute(h.Dir), Now: a.Now}}
		if !k.home.KeepsCopies() {
			return err
		}
		a.Printf("This machine keeps copies for friends, and has no backups of its own.\n")
		if unread := k.status(); unread != nil && !a.Reported {
			return exit.WithRemedy(unread, exit.NoVault, exit.Explain(explain(unread)).Hint...)
		}
		if !cli.Terminal(a.Out) {
			a.Tell(k.Sprintf("holdfast: this machine has no vault, so status exits with 10; to check the kept copies in a script, run: %v", remedy.Command{"offsite", "keep"}))
		}
		a.Reported = true
		return err
	}
	return status
}
