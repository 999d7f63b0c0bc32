package storecmd

import (
	"context"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/ordering"
	"holdfast/internal/remedy"
	"holdfast/node/ownstore"
	"holdfast/vault"
)

func (w Work) freeCommand(a *cli.App) *cobra.Command {
	var words ownerFlags
	c := &cobra.Command{
		Use: "free", Short: "erase the trash and what failed backups have left, today", Args: cli.Exactly(0),
		Long: "Shows the trash, the leftovers of failed backups and their checkpoints. With the kit it asks, and erases\n" +
			"them for good. No finished backup is touched: holdfast forget SNAP --now deletes those. It ends\n" +
			"with what else takes space, and with the command that frees it.\n\n" +
			"It works only in a vault without guardians that lies wholly in this store. Erasing leftovers\n" +
			"renews the vault's rules, which voids open requests. Run it again after an interruption.",
		Example: "  holdfast store free\n  holdfast store free --phrase-file kit.txt",
		RunE:    w.onStore(a, func(ctx context.Context, m *machine, _ []string) error { return m.free(ctx, words) }),
	}
	words.define(c)
	c.Flags().BoolVar(&words.yes, "yes", false, "ask nothing")
	return c
}

func (m *machine) free(ctx context.Context, words ownerFlags) error {
	if err := words.read(m); err != nil {
		return err
	}
	if err := ownstore.CheckPresent(m.layout); err != nil {
		return err
	}
	if err := ordering.RestartOld(ctx, m.App); err != nil {
		return err
	}
	v, err := m.OpenToAdd(ctx) // the shards of a running backup look like leftovers
	if err != nil {
		return err
	}
	defer v.Close()
	if _, err := v.Replica.Sync(ctx); err != nil {
		return err
	}
	if err := m.store.CheckSole(v.Replica.Charter()); err != nil {
		return exit.WithRemedy(err, exit.Forbidden, remedy.Stepf("the trash empties itself, as %v shows, and leftovers go after 9 days", remedy.Command{"trash", "list"}))
	}
	return m.freeWaste(ctx, v, words)
}

func (m *machine) freeWaste(ctx context.Context, v *vault.Session, words ownerFlags) error {
	req := ordering.Request(m.App, words.phrase)
	waste, err := req.ShowWaste(ctx, v)
	if err != nil {
		return err
	}
	switch running := waste.Unfinished(); {
	case running != nil && words.kit == nil:
		m.Say("%v", running)
		return nil
	case running != nil && waste.IsEmpty():
		return running
	case waste.IsEmpty():
		if !req.Advise(ctx, v) {
			req.SayHowToDelete()
		}
		return nil
	case words.kit == nil:
		m.Say("nothing was changed; next: %v", remedy.Command{"store", "free", "--phrase-file", "KIT"})
		return nil
	}
	owner, err := words.owner(ctx, m, v)
	if err != nil {
		return err
	}
	owner.KitFile = words.phrase
	return owner.Free(ctx, v, waste)
}
