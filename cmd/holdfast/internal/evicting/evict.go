package evicting

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/thisnode"
	"holdfast/internal/ident"
	"holdfast/internal/node/evict"
	"holdfast/internal/node/nodehost"
	"holdfast/internal/system/shell"
	"holdfast/node"
)

// evictCommand is one run of node evict.
type evictCommand struct {
	*cli.App
	parseVault func(string) (ident.CID, error)
	meansStore func(dir string) bool

	dir                  string
	vault                ident.CID
	confirm, cancel, yes bool
}

// Command returns node evict. ParseVault reads its argument, and meansStore reports whether a folder stands for
// this machine's own store.
func Command(a *cli.App, parseVault func(string) (ident.CID, error), meansStore func(dir string) bool) *cobra.Command {
	e := evictCommand{App: a, parseVault: parseVault, meansStore: meansStore}
	c := &cobra.Command{
		Use: "evict [VAULT]", Short: "free the space of an abandoned vault, after 60 days' notice", Args: cli.Between(0, 1),
		Long: "Shows a vault's last backup, its holds and its margins, then gives 60 days' notice to its members,\n" +
			"owner and guardians. A new backup or commit cancels the notice. After the notice, --confirm moves\n" +
			"this node's shards of the vault to the trash for at least 7 days, and the node takes no more of\n" +
			"them. It keeps the ledger and its vote. The node must run. Without VAULT, lists the evictions.",
		Example: "  holdfast node evict VAULT\n  holdfast node evict VAULT --confirm\n  holdfast node evict VAULT --cancel",
		RunE:    func(c *cobra.Command, args []string) error { return e.explain(e.run(c.Context(), args)) },
	}
	thisnode.DirFlag(c, &e.dir)
	c.Flags().BoolVar(&e.confirm, "confirm", false, "give the vault up, once its notice has ended")
	c.Flags().BoolVar(&e.cancel, "cancel", false, "withdraw the notice, or restore what the trash still has")
	c.Flags().BoolVar(&e.yes, "yes", false, "do not ask")
	return c
}

func (e *evictCommand) run(ctx context.Context, args []string) (err error) {
	if err := thisnode.NeedDir(e.dir); err != nil {
		return err
	}
	hasFlags := e.confirm || e.cancel || e.yes
	switch {
	case e.confirm && e.cancel:
		return exit.Usagef("--confirm and --cancel exclude each other")
	case len(args) == 0 && hasFlags:
		return exit.Usagef("--confirm, --cancel and --yes need a VAULT")
	case e.meansStore(e.dir):
		return evict.ErrOwnStore
	case len(args) == 0:
		return e.list(ctx)
	}
	if e.vault, err = e.parseVault(args[0]); err != nil {
		return err
	}
	if e.cancel {
		return e.change(ctx, evict.Cancel)
	}
	shown, err := e.order(ctx, evict.Show)
	if err != nil {
		return err
	}
	e.printFacts(shown)
	return e.nextStep(ctx, shown)
}

// nextStep takes the step that the flags ask for, if the eviction is ready for it.
func (e *evictCommand) nextStep(ctx context.Context, shown evict.Outcome) error {
	r := shown.Record
	switch {
	case e.confirm && r.Stage == evict.StageCancelled:
		return fmt.Errorf("%w: a new backup or commit cancelled it on %s", evict.ErrNoNotice, dateText(r.Since))
	case e.confirm && !r.Stands():
		return evict.ErrNoNotice
	case e.confirm && r.Stage == evict.StageNotice && !r.Due(shown.Now):
		return fmt.Errorf("%w: it ends on %s, if the node runs until then", evict.ErrEarly, dateText(r.Ends))
	case e.confirm && r.Stage == evict.StageNotice:
		return e.askThen(ctx, evict.Confirm, "give up this node's shards of the vault?", " --confirm")
	case r.Stands():
		e.printStage(shown)
		return nil
	}
	return e.askThen(ctx, evict.GiveNotice, "give 60 days' notice?", "")
}

func (e *evictCommand) askThen(ctx context.Context, action evict.Action, question, flags string) error {
	if e.yes {
		return e.change(ctx, action)
	}
	unchanged := errors.New("nothing was changed")
	if !e.CanAsk() || e.JSON {
		return exit.WithHint(unchanged, exit.Usage, "to go on, run "+e.again(flags+" --yes"))
	}
	answer, err := e.AskLine(ctx, question+" [y/N]")
	switch word := strings.ToLower(answer); {
	case err != nil:
		return err
	case word != "y" && word != "yes":
		return exit.WithHint(unchanged, exit.Failed, "ask the vault's owner whether it is still needed")
	}
	return e.change(ctx, action)
}

func (e *evictCommand) change(ctx context.Context, action evict.Action) error {
	done, err := e.order(ctx, action)
	if err == nil {
		e.printStage(done)
	}
	return err
}

func (e *evictCommand) order(ctx context.Context, action evict.Action) (evict.Outcome, error) {
	return node.Evict(ctx, e.dir, evict.Order{Action: action, Vault: e.vault})
}

// again returns this command with other flags.
func (e *evictCommand) again(flags string) string {
	return fmt.Sprintf("holdfast node evict %s%s%s", e.vault, flags, e.dirFlag())
}

func (e *evictCommand) dirFlag() string {
	if nodehost.IsDefault(e.dir) {
		return ""
	}
	return " --dir " + shell.Quote(e.dir)
}

func (e *evictCommand) explain(err error) error {
	switch {
	case errors.Is(err, evict.ErrEarly):
		return exit.WithHint(err, exit.Failed, "after that day, run "+e.again(" --confirm"))
	case errors.Is(err, evict.ErrNoNotice):
		return exit.WithHint(err, exit.Failed, "if the vault is abandoned, give notice: "+e.again(""))
	case errors.Is(err, evict.ErrNoData):
		return exit.WithHint(err, exit.Failed, "list the vaults with holdfast node usage"+e.dirFlag())
	case errors.Is(err, evict.ErrOwnStore):
		return exit.WithHint(err, exit.Failed, "to free space in your own store, run holdfast store free")
	}
	return err
}
