package storecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/status"
)

// This file holds the check of what an old disk could not give.

var (
	errShardsLost = errors.New("some data cannot be read from the old disk, and the other disks cannot rebuild it")
	errWritesLost = errors.New("some of the newest writes to the buckets cannot be read from the old disk, and the other disks cannot rebuild them")
)

// reviewGaps returns nil if the other disks make up for the gaps in the copy of an old one, or the owner accepts the loss.
func (m *machine) reviewGaps(ctx context.Context, old seats.Folder, g ownstore.Gaps, acceptsLoss bool) error {
	loss := m.findLoss(ctx, g)
	switch {
	case loss == nil || ctx.Err() != nil:
		return ctx.Err()
	case acceptsLoss:
		m.Warn("%v", loss)
		return nil
	}
	plan := remedy.Plan{{Kind: situation.CheckCable, Text: "check the cables of all disks, and run the command again", Names: []string{old.Path}}}
	if errors.Is(loss, errShardsLost) {
		plan = situation.WithCopies(plan, m.Situation().Leads())
	}
	plan = append(plan, situation.GivingUp("only if nothing else helps, copy what can be read and give up the rest: add --accept-loss", nil))
	return exit.WithRemedy(fmt.Errorf("%s was not replaced: %w", old.Path, loss), exit.OutOfReach, plan...)
}

// findLoss returns why some gaps may be a loss.
func (m *machine) findLoss(ctx context.Context, g ownstore.Gaps) error {
	if g.Segments > 0 {
		return errShardsLost
	}
	vaults, err := m.vaultsInStore()
	if err != nil {
		return err
	}
	for _, v := range vaults {
		own := ownstore.Gaps{Unknown: g.Unknown, Logs: g.Logs && ownstore.HasLogs(m.layout, v.id)}
		if own == (ownstore.Gaps{}) {
			continue
		}
		step := &machine{App: m.ForStep(v.name), work: m.work, store: m.store, layout: m.layout}
		if err := step.findLossInVault(ctx, own); err != nil {
			return fmt.Errorf("vault %s: %w", v.name, err)
		}
	}
	return nil
}

// findLossInVault asks the seats that run.
func (m *machine) findLossInVault(ctx context.Context, g ownstore.Gaps) error {
	v, err := m.openVault(ctx)
	if err != nil {
		return err
	}
	defer v.Close()
	if g.Unknown {
		st, err := v.Inspector.Status(ctx, status.StatusSamples)
		if err != nil {
			return err
		}
		if st.Withstands < 0 {
			return errShardsLost
		}
	}
	if !g.Logs {
		return nil
	}
	whole, err := bucketview.OpenLogsAreWhole(ctx, v.Replica)
	if err == nil && !whole {
		return errWritesLost
	}
	return err
}

// storedVault is a vault that this machine has in its store.
type storedVault struct {
	name string
	id   ident.CID
}

// vaultsInStore leaves out the vaults that were set aside.
func (m *machine) vaultsInStore() (all []storedVault, _ error) {
	home, err := cli.Home()
	if err != nil {
		return nil, err
	}
	names, err := home.Names()
	for _, name := range slices.DeleteFunc(names, home.IsAside) {
		p, _ := home.Load(name) // its own commands report a damaged one
		if first, _ := p.FirstCharter(); first.Network == m.layout.Network() {
			all = append(all, storedVault{name, p.Vault})
		}
	}
	return all, err
}
