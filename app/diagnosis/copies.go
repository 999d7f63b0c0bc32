package diagnosis

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/errkind"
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
)

// This file names the off-site copies in the error of any command that cannot read its data. The exit code stays.

// settingsLimit is how long such an error waits for the vault's settings.
const settingsLimit = 3 * time.Second

// leads returns every copy that this machine, the command's kit or the vault's settings know. The vault must be closed.
func (r Request) leads(ctx context.Context) []holdings.Lead {
	told := r.Told
	s := r.Session
	if s == nil && told.Kit.Vault.Defined() { // this machine's usual vault may be another one
		return situation.OfProfile(r.Home, told.Kit.Vault.String()).LeadsWith(told)
	}
	if s != nil && health.HasOtherMachines(s) {
		told.Machines = settingsAnew(ctx, s)
	}
	return r.Situation().LeadsWith(told)
}

// settingsAnew opens the vault again, and reads the settings of the snapshots that this machine has seen.
func settingsAnew(ctx context.Context, closed *vault.Session) []settings.Machine {
	ctx, cancel := context.WithTimeout(ctx, settingsLimit)
	defer cancel()
	s, err := reopen(ctx, closed)
	if err != nil {
		return nil
	}
	defer s.Close()
	machines, _ := settings.Read(ctx, s.Catalog, time.Time{}) // the other copies are named all the same
	return machines
}

// withCopies adds the ways to data that a command has failed to read.
func (r Request) withCopies(ctx context.Context, err error) error {
	if !r.cannotRead(err) {
		return err
	}
	kind, before := r.kindOf(err), r.planOf(err)
	tried := r.Command.Copy
	leads := slices.DeleteFunc(r.leads(ctx), func(l holdings.Lead) bool {
		return tried != "" && isSameAddress(l.Address, tried)
	})
	plan := situation.WithCopies(before, leads)
	if kind == errkind.Lost && r.Session != nil {
		plan = r.Situation().WithDisks(plan)
	}
	isNotFound := kind == errkind.Network || errors.Is(err, ownstore.ErrAbsent)
	knowsNoCopy := len(leads) == 0 && tried == ""
	if knowsNoCopy && isNotFound && r.Command.isUnder("recover") {
		plan = situation.WithCopies(plan, []holdings.Lead{{Address: "ADDRESS"}})
		plan[len(plan)-1].Text = "if only an off-site copy is left"
	}
	if len(plan) == len(before) && len(leads) == 0 {
		return err
	}
	for i, step := range plan {
		if situation.IsOfCopy(step) || step.Kind == situation.ReadDisks {
			plan[i].Command = r.Command.asTyped(slices.Clone(step.Command))
		}
	}
	return remedy.Fail(err, kind, plan...)
}

// cannotRead reports whether a failure leaves the owner without some or all of his data.
func (r Request) cannotRead(err error) bool {
	kind, s := r.kindOf(err), r.Session
	switch {
	case r.Command.isUnder("whatif", "node", "network", "guardian", "vault create", "demo", "testnet"):
		return false
	case errors.Is(err, download.ErrUnarrived): // the vault on this machine is the new one, which never had them
		return false
	case kind == errkind.Lost, kind == errkind.OutOfReach, r.planOf(err).Has(situation.GiveUp, situation.StartOver, situation.ReadDisks):
		return true
	case errors.Is(err, firstupload.ErrUnfinished):
		return r.Command.isUnder("recover")
	case r.Command.isUnder("recover", "vault join"), r.Command.isUnder("setup") && r.Command.Kit != "":
		return slices.Contains([]errkind.Kind{errkind.Network, errkind.NoVault, errkind.Integrity}, kind) || errors.Is(err, ownstore.ErrAbsent)
	case !r.LacksNodes(err):
		return false
	case s == nil, len(s.Replica.Heard()) == 0, errors.As(err, new(*denial.Error)):
		return errors.Is(err, poll.ErrNetwork)
	}
	return poll.Succeeded(s.Replica.Heard()) < s.Replica.Charter().Coded().K
}

// asTyped makes a command of recovery ask for the same data as the one that has failed, with the same kit.
func (c Command) asTyped(recovery remedy.Command) remedy.Command {
	known := map[string]string{"KIT": c.Kit}
	if c.isUnder("recover") {
		known["DIR"] = c.Target
	}
	for i, word := range recovery {
		recovery[i] = cmp.Or(known[word], word)
	}
	switch {
	case !c.isUnder("recover", "restore"):
		return recovery
	case c.Bucket != "":
		return recovery.With("--bucket", c.Bucket)
	case c.Snapshot == "", strings.HasPrefix(c.Snapshot, catalog.Latest):
		return recovery
	}
	return recovery.With("--snapshot", c.Snapshot)
}

// isSameAddress compares folders by their absolute paths.
func isSameAddress(a, b string) bool {
	wholeA, errA := filepath.Abs(a)
	wholeB, errB := filepath.Abs(b)
	if errA != nil || errB != nil {
		return a == b
	}
	return wholeA == wholeB
}
