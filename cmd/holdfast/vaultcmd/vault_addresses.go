package vaultcmd

import (
	"context"
	"slices"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/recovery/keptkit"
	"holdfast/store/seats"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/lookup"
)

// reachFromHere opens a vault by the addresses that this machine has learned. The caller closes it.
func reachFromHere(ctx context.Context, a *cli.App, h local.Home, id ident.CID) (*replica.Replica, error) {
	name, err := h.Find(id.String())
	if err != nil {
		return nil, err
	}
	p, err := h.Load(name)
	if err != nil {
		return nil, err
	}
	rep, err := replica.Connect(ctx, h, p, a.Options())
	if err != nil {
		return nil, err
	}
	if _, err := rep.Sync(ctx); err != nil {
		rep.Close()
		return nil, err
	}
	return rep, nil
}

// presentAddresses returns where this machine finds the members of a kit's vault; none if it does not.
func presentAddresses(ctx context.Context, a *cli.App, kit local.Kit) []string {
	h, err := cli.Home()
	if err != nil || !kit.Vault.Defined() {
		return nil
	}
	rep, err := reachFromHere(ctx, a, h, kit.Vault)
	if err != nil {
		return nil
	}
	defer rep.Close()
	return lookup.KitAddrs(rep.Charter(), rep.Host.Known(), nil)
}

// noteAddresses takes the owner's word that the paper has the members' present addresses, if status asks for them.
func noteAddresses(ctx context.Context, a *cli.App, h local.Home, p local.Profile) error {
	if chain, err := replica.KnownCharters(h, p); err == nil && hasSeats(chain.Current()) {
		return nil
	}
	rep, err := reachFromHere(ctx, a, h, p.Vault)
	if err != nil {
		a.Warn("the nodes' addresses were not compared: %v", err)
		return ctx.Err()
	}
	defer rep.Close()
	better := keptkit.EntrancesOf(rep).Better
	for _, address := range better {
		a.Say("noted: your paper names %s", address)
	}
	return keptkit.NoteAddresses(h, p.Vault, better)
}

// hasSeats reports whether a store of one's own is among the members. The kit then names its disks.
func hasSeats(ch ledger.Charter) bool {
	return slices.ContainsFunc(ch.Members, func(m ledger.Member) bool {
		_, isSeat := seats.ParseZone(m.Zone)
		return isSeat
	})
}

// NoteKit notes what the kit says with which this machine has joined, and warns if its addresses are outdated.
func NoteKit(ctx context.Context, a *cli.App, h local.Home, kit local.Kit, ch ledger.Charter) {
	if !kit.Vault.Defined() {
		return
	}
	_ = keptkit.NotePaper(h, kit) // otherwise status takes the present addresses for those of the paper
	if len(kit.Bootstrap) == 0 || hasSeats(ch) {
		return
	}
	rep, err := reachFromHere(ctx, a, h, ch.ID())
	if err != nil {
		return // status compares them again
	}
	defer rep.Close()
	for _, c := range health.OfEntrances(keptkit.EntrancesOf(rep)) {
		a.WarnAs(messages.WarnKitOutdated, "%s; %v", c.Subject, c.Plan())
	}
}
