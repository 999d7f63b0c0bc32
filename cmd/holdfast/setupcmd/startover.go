package setupcmd

import (
	"context"
	"errors"

	"holdfast/app/move"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
)

// This file holds --start-over: a new store and a new vault on a machine whose disks are dead.

// planStartOver checks the flags, and plans the new store if one is to be given up.
func (s *session) planStartOver() error {
	if len(s.plan.Store) == 0 {
		return exit.Usagef("--start-over needs --store with a folder on the new disk")
	}
	if s.plan.Phrase != "" {
		return exit.Usagef("--start-over makes a new vault with a new kit, and excludes --phrase-file")
	}
	var paths []string
	for _, given := range s.plan.Store {
		path, _ := thisstore.PathOf(given) // the plan of the new store reports an empty one
		paths = append(paths, path)
	}
	err := s.plan.FindDead(paths, s.VaultRef())
	if e, isSalvageable := errors.AsType[setup.SalvageableError](err); isSalvageable {
		return exit.WithRemedy(err, exit.Usage, append(e.Store.Next(), unplugFirst())...)
	}
	if err != nil || !s.plan.GivesUp() {
		return s.refused(err)
	}
	s.plan.Own, err = s.folders().PlanAnew(s.App)
	return err
}

func unplugFirst() remedy.Remedy {
	return remedy.Remedy{Kind: situation.StartOver, Text: "to give up a broken disk, unplug it first", Destroys: true}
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
		s.Sprintf("%s=%s %v", cli.EnvHome, shell.Quote(store.FormerHome(s.plan.Dead)), remedy.Command{"snapshots"}))
	return nil
}

// succeedStep hands the new vault what this machine kept for the old one.
func (s *installer) succeedStep(ctx context.Context) {
	last, found := setup.LastPredecessor(s.plan.Home)
	if !found {
		return
	}
	for _, text := range (move.Succession{Home: s.plan.Home, Old: last.Vault, New: s.plan.ID}).Rebind(ctx) {
		s.session.Warn("%s", text)
	}
	if err := last.HandKeysTo(s.plan.Home, s.plan.Name); err != nil {
		s.session.Warn("the new vault lacks the old one's access keys: %v", err)
	}
}
