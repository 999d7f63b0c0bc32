package storecmd

import (
	"context"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/vaulttext"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
)

// Command returns holdfast store.
func (w Work) Command(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "store", Short: "manage the disks of a store on this machine",
		Example: "  holdfast store list\n  holdfast store add /mnt/c\n  holdfast store replace /mnt/b /mnt/d --phrase-file kit.txt",
	}
	c.AddCommand(w.listCommand(a), w.addCommand(a), w.replaceCommand(a), w.freeCommand(a), w.retireCommand(a), w.runCommand(a), w.stopCommand(a))
	return cli.Group(c)
}

// machine is this machine's store, as a command has found it.
type machine struct {
	*cli.App
	work   Work
	store  ownstore.Store
	layout seats.Layout
}

// onStore makes the function of a command that needs the store to exist.
func (w Work) onStore(a *cli.App, run func(ctx context.Context, m *machine, args []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) (err error) {
		m := &machine{App: a, work: w}
		if m.store, err = thisstore.Of(a); err != nil {
			return err
		}
		if m.layout, err = m.store.Layout(); err == nil {
			a.SetOwnStore(m.layout.Listen == "")
			m.store.Terms = a.Terms
			err = run(c.Context(), m, args)
		}
		return thisstore.Explain(err)
	}
}

// Work is what a change of disks needs of other commands.
type Work struct {
	ReportOn vaulttext.ReportOn
	// MoveAgain is holdfast vault move --again.
	MoveAgain func(ctx context.Context, a *cli.App, yes bool) error
}
