package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/node/ownstore"
	"holdfast/offsite/firstupload"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/placement/holdings"
	"holdfast/recovery/download"
	"holdfast/recovery/settings"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
)

// This file names the off-site copies in the error of any command that cannot read its data. The exit code stays.

// settingsLimit is how long such an error waits for the vault's settings.
const settingsLimit = 3 * time.Second

// NoteKit keeps the copies that a kit names.
func (h *HintFlags) NoteKit(k local.Kit) {
	h.change(func() { h.told.Kit = local.Kit{Vault: k.Vault, Copies: k.Copies} })
}

// NoteSettings keeps settings that were read without a profile.
func (h *HintFlags) NoteSettings(machines []settings.Machine) {
	h.change(func() { h.told.Machines = machines })
}

// Leads returns every copy that this machine, the command's kit or the vault's settings know. The vault must be closed.
func (a *App) Leads(ctx context.Context) []holdings.Lead {
	var told situation.Told
	a.Hints.change(func() { told = a.Hints.told })
	s := a.lastVault.Load()
	if s == nil && told.Kit.Vault.Defined() { // this machine's usual vault may be another one
		h, _ := Home() // without one, only the kit knows copies
		return situation.OfProfile(h, told.Kit.Vault.String()).LeadsWith(told)
	}
	if s != nil && health.HasOtherMachines(s) {
		told.Machines = settingsAnew(ctx, s)
	}
	return a.Situation().LeadsWith(told)
}

// settingsAnew opens the vault again, and reads the settings of the snapshots that this machine has seen.
func settingsAnew(ctx context.Context, closed *vault.Session) []settings.Machine {
	ctx, cancel := context.WithTimeout(ctx, settingsLimit)
	defer cancel()
	s, err := vault.Open(ctx, closed.Replica.Home, closed.Replica.Profile.Name, local.Options{Now: closed.Replica.Options.Now})
	if err != nil {
		return nil
	}
	defer s.Close()
	machines, _ := settings.Read(ctx, s.Catalog, time.Time{}) // the other copies are named all the same
	return machines
}

// withCopies adds the ways to data that a command has failed to read.
func (a *App) withCopies(c *cobra.Command, err error) error {
	if !a.cannotRead(c, err) {
		return err
	}
	kind, before := exit.Explain(err).Exit, exit.PlanOf(err)
	tried := cmp.Or(flagText(c, "offsite"), flagText(c, "from-offsite"))
	leads := slices.DeleteFunc(a.Leads(c.Context()), func(l holdings.Lead) bool {
		return tried != "" && Absolute(l.Address) == Absolute(tried)
	})
	plan := situation.WithCopies(before, leads)
	if kind == exit.Lost && a.lastVault.Load() != nil {
		plan = a.Situation().WithDisks(plan)
	}
	isNotFound := kind == exit.Network || errors.Is(err, ownstore.ErrAbsent)
	if len(leads) == 0 && tried == "" && isNotFound && IsUnder(c, "recover") {
		plan = situation.WithCopies(plan, []holdings.Lead{{Address: "ADDRESS"}})
		plan[len(plan)-1].Text = "if only an off-site copy is left"
	}
	if len(plan) == len(before) && len(leads) == 0 {
		return err
	}
	for i, r := range plan {
		if situation.IsOfCopy(r) || r.Kind == situation.ReadDisks {
			plan[i].Command = asTyped(c, slices.Clone(r.Command))
		}
	}
	return exit.WithRemedy(err, kind, plan...)
}

// cannotRead reports whether a failure leaves the owner without some or all of his data.
func (a *App) cannotRead(c *cobra.Command, err error) bool {
	kind, s := exit.Explain(err).Exit, a.lastVault.Load()
	switch {
	case IsUnder(c, "whatif", "node", "network", "guardian", "vault create", "demo", "testnet"):
		return false
	case errors.Is(err, download.ErrUnarrived): // the vault on this machine is the new one, which never had them
		return false
	case kind == exit.Lost, kind == exit.OutOfReach, exit.PlanOf(err).Has(situation.GiveUp, situation.StartOver, situation.ReadDisks):
		return true
	case errors.Is(err, firstupload.ErrUnfinished):
		return IsUnder(c, "recover")
	case IsUnder(c, "recover", "vault join"), IsUnder(c, "setup") && flagText(c, "phrase-file") != "":
		return slices.Contains([]exit.Kind{exit.Network, exit.NoVault, exit.Integrity}, kind) || errors.Is(err, ownstore.ErrAbsent)
	case !LacksNodes(err):
		return false
	case s == nil, len(s.Replica.Heard()) == 0, errors.As(err, new(*denial.Error)):
		return errors.Is(err, poll.ErrNetwork)
	}
	return poll.Succeeded(s.Replica.Heard()) < s.Replica.Charter().Coded().K
}

// asTyped makes a command of recovery ask for the same data as the one that has failed, with the same kit.
func asTyped(c *cobra.Command, recovery remedy.Command) remedy.Command {
	known := map[string]string{"KIT": flagText(c, "phrase-file")}
	if IsUnder(c, "recover") {
		known["DIR"] = flagText(c, "target")
	}
	for i, word := range recovery {
		recovery[i] = cmp.Or(known[word], word)
	}
	if !IsUnder(c, "recover", "restore") {
		return recovery
	}
	if bucket := flagText(c, "bucket"); bucket != "" {
		return recovery.With("--bucket", bucket)
	}
	snapshot := flagText(c, "snapshot")
	if IsUnder(c, "restore") {
		snapshot = c.Flags().Arg(0)
	}
	if snapshot == "" || strings.HasPrefix(snapshot, catalog.Latest) {
		return recovery
	}
	return recovery.With("--snapshot", snapshot)
}

// flagText returns the value of a flag; empty unless it was given.
func flagText(c *cobra.Command, name string) string {
	if f := c.Flag(name); f != nil && f.Changed {
		return f.Value.String()
	}
	return ""
}
