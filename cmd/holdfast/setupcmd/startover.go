package setupcmd

import (
	"cmp"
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

// givesUp reports whether this run sets a store aside.
func (s *session) givesUp() bool { return s.dead.Store != "" }

// planStartOver finds the store that is to be given up. There is none if an earlier run has done that.
//
// SPEC: Only `--start-over` gives a store up; `--yes` never does.
func (s *session) planStartOver() error {
	if len(s.store) == 0 {
		return exit.Usagef("--start-over needs --store with a folder on the new disk")
	}
	if s.phrase != "" {
		return exit.Usagef("--start-over makes a new vault with a new kit, and excludes --phrase-file")
	}
	l, err := seats.Load(s.home.Dir)
	if errors.Is(err, seats.ErrNone) || err == nil && s.namesWorking(l) {
		return nil
	} else if err != nil {
		return err
	}
	unplug := remedy.Remedy{Kind: situation.StartOver, Text: "to give up a broken disk, unplug it first", Destroys: true}
	if store := situation.OfProfile(s.home, s.VaultRef()); !store.Readable() && store.Salvageable() != nil {
		return exit.WithRemedy(fmt.Errorf("nothing was given up, because the backups may still be readable: %s", store.Cause()), exit.Usage,
			append(store.Next(), unplug)...)
	}
	if err := setup.CheckStartOver(s.home, l); err != nil {
		return exit.WithRemedy(fmt.Errorf("nothing was given up: %w", err), exit.Usage,
			situation.Replace("to replace a disk and keep the backups", "OLD", "NEW"), unplug)
	}
	s.dead = l
	s.own, err = s.store.PlanAnew(s.App)
	return err
}

// namesWorking reports whether --store names only working folders of a store, as when the command is repeated.
func (s *session) namesWorking(l seats.Layout) bool {
	return !slices.ContainsFunc(s.store, func(given string) bool {
		path, _ := thisstore.PathOf(given) // the plan reports an empty one
		f, known := ownstore.FolderAt(l, path)
		return !known || ownstore.CheckFolder(l, f) != nil
	})
}

// nameSuccessor gives the new vault the name that the jobs know, and its kit a file of its own.
func (s *session) nameSuccessor() {
	old, _ := s.home.Find(s.VaultRef()) // with several vaults, --name or --vault chooses
	if last, found := setup.LastPredecessor(s.home); found && !s.givesUp() {
		old = last.Name
	}
	s.name = cmp.Or(s.name, old)
}

func (s *session) showStartOver() {
	var paths []string
	for _, f := range s.dead.Folders {
		paths = append(paths, f.Path)
	}
	s.say("The store in %s will be given up. The new vault begins empty, with a new kit. The jobs stay, and so do the old vault's keys and kit.\n", prose.Some(paths))
	for _, l := range situation.OfProfile(s.home, s.VaultRef()).Leads() {
		s.Warn("the old backups may be in an off-site copy, where no run will renew their locks; to begin with them, add --from-offsite %s", shell.Quote(l.Address))
	}
}

// giveUpStep has the jobs name the new vault, while the old one's name and ID can still be looked up.
func (s *session) giveUpStep(ctx context.Context) error {
	store, err := thisstore.Of(s.App)
	if err != nil {
		return err
	}
	if old, err := s.home.Find(s.VaultRef()); err == nil {
		next, changed, _, err := s.draft.WithVault(s.name, func(ref string) bool {
			name, _ := s.home.Find(ref) // an unknown one is not the old vault
			return ref != "" && ref != s.name && name == old
		})
		if changed || err != nil {
			if err := s.save(next, err); err != nil {
				return err
			}
		}
	}
	if err := setup.StartOver(ctx, s.home, store); err != nil {
		return thisstore.Explain(err)
	}
	s.step("store", stateDone, "The old store is set aside.")
	s.todo("keep_old", "Keep the old kit. If the old disk returns, its backups can be read with:",
		cli.EnvHome+"="+shell.Quote(store.FormerHome(s.dead))+" holdfast snapshots")
	return nil
}

// succeedStep hands the new vault what this machine kept for the old one.
func (s *session) succeedStep(ctx context.Context) {
	last, found := setup.LastPredecessor(s.home)
	if !s.startOver || !found {
		return
	}
	for _, text := range (move.Succession{Home: s.home, Old: last.Vault, New: s.id}).Rebind(ctx) {
		s.Warn("%s", text)
	}
	if err := last.HandKeysTo(s.home, s.name); err != nil {
		s.Warn("the new vault lacks the old one's access keys: %v", err)
	}
}
