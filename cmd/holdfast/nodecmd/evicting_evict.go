package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/evict"
)

// evictCommand is one run of node evict.
type evictCommand struct {
	*cli.App
	meansStore func(dir string) bool

	dir                  string
	vaults               []ident.CID
	confirm, cancel, yes bool
}

// newEvictCommand returns node evict. MeansStore reports whether a folder stands for this machine's own store.
func newEvictCommand(a *cli.App, meansStore func(dir string) bool) *cobra.Command {
	e := evictCommand{App: a, meansStore: meansStore}
	c := &cobra.Command{
		Use: "evict [VAULT...]", Short: "free the space of an abandoned vault, after 60 days' notice", Args: cobra.ArbitraryArgs,
		Long: "Shows a vault's last backup, its holds and its margins, then gives 60 days' notice to its members,\n" +
			"owner and guardians. A new backup or commit cancels the notice. After the notice, --confirm moves\n" +
			"this node's shards of the vault to the trash for at least 7 days, and the node takes no more of\n" +
			"them. It keeps the ledger and its vote. The node must run. Without VAULT, lists the evictions.\n" +
			"VAULT is a whole ID, or the short one of holdfast node usage. If one of several is wrong, none changes.",
		Example: "  holdfast node evict VAULT\n  holdfast node evict VAULT --confirm\n  holdfast node evict VAULT --cancel",
		RunE:    func(c *cobra.Command, args []string) error { return e.run(c.Context(), args) },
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
		return e.explain(evict.ErrOwnStore, ident.CID{})
	case len(args) == 0:
		return e.list(ctx)
	}
	if e.vaults, err = vaultsOf(ctx, e.dir, args); err != nil {
		return err
	}
	if e.cancel {
		return e.cancelAll(ctx)
	}
	return e.nextStep(ctx)
}

func (e *evictCommand) cancelAll(ctx context.Context) error {
	listed, err := e.order(ctx, evict.List, ident.CID{})
	if err != nil {
		return err
	}
	for _, vault := range e.vaults {
		if !slices.ContainsFunc(listed.Own, func(r evict.Record) bool { return r.Vault == vault }) {
			return e.explain(evict.ErrNoNotice, vault)
		}
	}
	return e.change(ctx, evict.Cancel, e.vaults, nil)
}

// nextStep takes the step that the flags ask for, if every eviction is ready for it or has taken it.
func (e *evictCommand) nextStep(ctx context.Context) error {
	var ready []ident.CID
	var past []evict.Outcome
	rows := askVaultRows(ctx, e.dir)
	for _, vault := range e.vaults {
		shown, err := e.order(ctx, evict.Show, vault)
		if err != nil {
			return err
		}
		e.printFacts(vault, shown, rows)
		switch isReady, err := e.isReady(shown); {
		case err != nil:
			return e.explain(err, vault)
		case isReady:
			ready = append(ready, vault)
		default:
			past = append(past, shown)
		}
	}
	action := evict.GiveNotice
	if e.confirm {
		action = evict.Confirm
	}
	if err := e.ask(ctx, len(ready)); err != nil {
		return err
	}
	return e.change(ctx, action, ready, past)
}

// isReady is false for an eviction that has taken the step already.
func (e *evictCommand) isReady(shown evict.Outcome) (bool, error) {
	switch r := shown.Record; {
	case !e.confirm && !r.Stands() && shown.Facts.Stored == 0:
		return false, evict.ErrNoData
	case !e.confirm:
		return !r.Stands(), nil
	case r.Stage == evict.StageCancelled:
		return false, fmt.Errorf("%w: a new backup or commit cancelled it on %s", evict.ErrNoNotice, dateText(r.Since))
	case !r.Stands():
		return false, evict.ErrNoNotice
	case r.Stage == evict.StageNotice && !r.Due(shown.Now):
		return false, fmt.Errorf("%w: it ends on %s, if the node runs until then", evict.ErrEarly, dateText(r.Ends))
	}
	return shown.Record.Stage == evict.StageNotice, nil
}

// ask puts one question for so many vaults. It returns nil if they may be changed.
func (e *evictCommand) ask(ctx context.Context, vaults int) error {
	if e.yes || vaults == 0 {
		return nil
	}
	which := "the vault"
	if len(e.vaults) > 1 {
		which = prose.Plural(vaults, "vault")
	}
	question := "give 60 days' notice" + prose.Mark(len(e.vaults) > 1, " for "+which) + "?"
	if e.confirm {
		question = "give up this node's shards of " + which + "?"
	}
	unchanged := errors.New("nothing was changed")
	if !e.IsInteractive() {
		return exit.WithRemedy(unchanged, exit.Usage, remedy.Stepf("to go on, run %v", e.again(e.vaults...).WithIf(e.confirm, "--confirm").With("--yes")))
	}
	answer, err := e.AskLine(ctx, question+" [y/N]")
	if word := strings.ToLower(answer); err == nil && word != "y" && word != "yes" {
		return exit.WithHint(unchanged, exit.Failed, "ask the vault's owner whether it is still needed")
	}
	return err
}

// change prints the stages of the vaults that it has changed and of the earlier ones, also after a failure.
func (e *evictCommand) change(ctx context.Context, action evict.Action, vaults []ident.CID, stages []evict.Outcome) error {
	for _, vault := range vaults {
		done, err := e.order(ctx, action, vault)
		if err != nil {
			e.printStages(stages)
			return err
		}
		stages = append(stages, done)
	}
	e.printStages(stages)
	return nil
}

func (e *evictCommand) order(ctx context.Context, action evict.Action, vault ident.CID) (evict.Outcome, error) {
	o, err := node.Evict(ctx, e.dir, evict.Order{Action: action, Vault: vault})
	return o, e.explain(err, vault)
}

// again returns this command for some vaults, with other flags.
func (e *evictCommand) again(vaults ...ident.CID) remedy.Command {
	line := remedy.Command{"node", "evict"}
	for _, vault := range vaults {
		line = line.With(vault.String())
	}
	return line
}

// explain gives the refusal for a vault its next step.
func (e *evictCommand) explain(err error, vault ident.CID) error {
	if err != nil && vault.Defined() && len(e.vaults) > 1 {
		err = fmt.Errorf("vault %s: %w", vault, err)
	}
	switch {
	case errors.Is(err, evict.ErrEarly):
		return exit.WithRemedy(err, exit.Failed, remedy.Stepf("after that day, run %v", e.again(e.vaults...).With("--confirm")))
	case errors.Is(err, evict.ErrNoNotice):
		return exit.WithRemedy(err, exit.Failed, remedy.Stepf("if the vault is abandoned, give notice: %v", e.again(vault)))
	case errors.Is(err, evict.ErrNoData):
		return exit.WithRemedy(err, exit.Failed, listVaults())
	case errors.Is(err, evict.ErrOwnStore):
		return exit.WithRemedy(err, exit.Failed, remedy.Stepf("to free space in your own store, run %v", remedy.Command{"store", "free"}))
	}
	return err
}
