package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/app/move"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
)

// This file holds --start-over: a new store and a new vault on a machine whose disks are dead.

// planStartOver finds the store that is to be given up. There is none if an earlier run has done that.
//
// SPEC: Only `--start-over` gives a store up; `--yes` never does.
func (s *session) planStartOver() error {
	if len(s.plan.Store) == 0 {
		return exit.Usagef("--start-over needs --store with a folder on the new disk")
	}
	if s.plan.Phrase != "" {
		return exit.Usagef("--start-over makes a new vault with a new kit, and excludes --phrase-file")
	}
	l, err := seats.Load(s.plan.Home.Dir)
	if errors.Is(err, seats.ErrNone) || err == nil && s.namesWorking(l) {
		return nil
	} else if err != nil {
		return err
	}
	unplug := remedy.Remedy{Kind: situation.StartOver, Text: "to give up a broken disk, unplug it first", Destroys: true}
	if store := situation.OfProfile(s.plan.Home, s.VaultRef()); !store.Readable() && store.Salvageable() != nil {
		return exit.WithRemedy(fmt.Errorf("nothing was given up, because the backups may still be readable: %s", store.Cause()), exit.Usage,
			append(store.Next(), unplug)...)
	}
	if err := setup.CheckStartOver(s.plan.Home, l); err != nil {
		return exit.WithRemedy(fmt.Errorf("nothing was given up: %w", err), exit.Usage,
			situation.Replace("to replace a disk and keep the backups", "OLD", "NEW"), unplug)
	}
	s.plan.Dead = l
	s.plan.Own, err = s.folders().PlanAnew(s.App)
	return err
}

// namesWorking reports whether --store names only working folders of a store, as when the command is repeated.
func (s *session) namesWorking(l seats.Layout) bool {
	return !slices.ContainsFunc(s.plan.Store, func(given string) bool {
		path, _ := thisstore.PathOf(given) // the plan reports an empty one
		f, known := ownstore.FolderAt(l, path)
		return !known || ownstore.CheckFolder(l, f) != nil
	})
}

func (s *session) showStartOver() {
	var paths []string
	for _, f := range s.plan.Dead.Folders {
		paths = append(paths, f.Path)
	}
	s.say("The store in %s will be given up. The new vault begins empty, with a new kit. The jobs stay, and so do the old vault's keys and kit.\n", prose.Some(paths))
	for _, l := range situation.OfProfile(s.plan.Home, s.VaultRef()).Leads() {
		s.Warn("the old backups may be in an off-site copy, where no run will renew their locks; to begin with them, add --from-offsite %s", shell.Quote(l.Address))
	}
}

// giveUpStep sets the dead store aside.
func (s *session) giveUpStep(ctx context.Context) error {
	store, err := thisstore.Of(s.App)
	if err != nil {
		return err
	}
	if err := s.plan.RedirectJobs(s.VaultRef()); err != nil {
		return s.refused(err)
	}
	if err := setup.StartOver(ctx, s.plan.Home, store); err != nil {
		return thisstore.Explain(err)
	}
	s.step("store", stateDone, "The old store is set aside.")
	s.todo("keep_old", "Keep the old kit. If the old disk returns, its backups can be read with:",
		cli.EnvHome+"="+shell.Quote(store.FormerHome(s.plan.Dead))+" holdfast snapshots")
	return nil
}

// succeedStep hands the new vault what this machine kept for the old one.
func (s *installer) succeedStep(ctx context.Context) {
	last, found := setup.LastPredecessor(s.plan.Home)
	if !s.plan.StartOver || !found {
		return
	}
	for _, text := range (move.Succession{Home: s.plan.Home, Old: last.Vault, New: s.plan.ID}).Rebind(ctx) {
		s.Warn("%s", text)
	}
	if err := last.HandKeysTo(s.plan.Home, s.plan.Name); err != nil {
		s.Warn("the new vault lacks the old one's access keys: %v", err)
	}
}
