package setupcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/ledger"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
)

// onStore reports whether the vault is, or will be, in a store on this machine's own disks.
func (s *session) onStore() bool { return s.own.Store != "" }

// ownFolders are those that no backup takes, with those of a store that is still to be made.
func (s *session) ownFolders() []string {
	if !s.onStore() {
		return setup.OwnFolders(s.home)
	}
	return append(setup.OwnFolders(s.home), setup.FoldersOfStore(s.home, s.own.Layout)...)
}

// planStore checks the folders of --store. Without the flag it finds the store that the machine has.
func (s *session) planStore() (err error) {
	if s.startOver {
		if err := s.planStartOver(); err != nil || s.givesUp() {
			return err
		}
	}
	if len(s.store) == 0 {
		s.own.Layout, _ = seats.Load(s.home.Dir) // the start of the nodes reports a damaged one
		return nil
	}
	if len(s.bootstrap)+len(s.operators) > 0 {
		return exit.Usagef("--store excludes --bootstrap and --operator")
	}
	s.own, err = s.store.Plan(s.App)
	return err
}

// useStore lets the machine use a store that exists. A new one waits until the questions are answered.
func (s *session) useStore(ctx context.Context) (err error) {
	if len(s.store) == 0 || s.givesUp() {
		return nil
	}
	if err := s.checkStoreFits(); err != nil || s.own.New {
		return err
	}
	if err := s.checkStoreWritable(); err != nil || s.timers.Dry {
		return err
	}
	s.addrs, err = s.store.Apply(ctx, s.App)
	return err
}

// checkStoreFits refuses folders that belong neither to the machine's vault nor to the kit's.
func (s *session) checkStoreFits() error {
	names, err := s.home.Names()
	if err != nil {
		return err
	}
	isInStore := func(name string) bool {
		p, _ := s.home.Load(name) // a damaged profile is in no store
		first, _ := p.FirstCharter()
		return first.Network == s.own.Network()
	}
	switch {
	case len(names) > 0 && !slices.ContainsFunc(names, isInStore):
		return thisstore.Explain(fmt.Errorf("%w, with its vault %s", ownstore.ErrJoined, names[0]))
	case s.words != nil:
		return thisstore.CheckKit(s.own, *s.words)
	case s.own.Adopted && len(names) == 0:
		return exit.WithHint(fmt.Errorf("the folders hold a store already, but %s lacks its keys", s.home.Dir), exit.Usage,
			"set "+cli.EnvHome+" as before; or add --phrase-file KIT, for a gateway with --take-over; to get files back first: holdfast recover --phrase-file KIT --store DIR")
	}
	return nil
}

// checkStoreWritable names a missing disk at once, where no other machine can make up for it.
func (s *session) checkStoreWritable() error {
	if err := ownstore.CheckRunnable(s.own.Layout); err != nil {
		return thisstore.Explain(err)
	}
	if s.own.Listen != "" || len(ownstore.Present(s.own.Layout)) >= ledger.Quorum(seats.Count) {
		return nil
	}
	for _, f := range s.own.Folders {
		if err := ownstore.CheckFolder(s.own.Layout, f); err != nil {
			return thisstore.Explain(err)
		}
	}
	return nil
}

// checkApartFromStore refuses a place for the words on the disks that hold the data.
func (s *session) checkApartFromStore(file string) error {
	for _, f := range s.own.Answering() {
		if ownstore.Holds(f.Path, file) {
			return fmt.Errorf("the kit must not lie with the data that it opens: %s is in %s", file, f.Path)
		}
	}
	return nil
}

// storeStep makes the store if it is new, and starts its nodes.
func (s *session) storeStep(ctx context.Context) (err error) {
	if !s.onStore() {
		return nil
	}
	if s.givesUp() {
		if err := s.giveUpStep(ctx); err != nil {
			return err
		}
	}
	if s.own.New {
		if s.addrs, err = s.store.Apply(ctx, s.App); err != nil {
			return err
		}
	}
	s.serviceStep(ctx)
	if err := cmp.Or(thisstore.Start(ctx), thisstore.CheckSight(ctx, s.App)); err != nil || s.start != startNew {
		return err
	}
	if err := s.survey(ctx); err != nil {
		return err
	}
	return s.checkEnough(len(s.chosen))
}

// serviceStep cannot fail, since the store needs no service.
func (s *session) serviceStep(ctx context.Context) {
	st := statePresent
	if s.own.New {
		st = stateDone
	}
	if !s.noSchedule {
		lasting, err := thisstore.InstallService(ctx, s.App, s.timers)
		if err != nil {
			s.Warn("the store has no service: %v", err)
		}
		if lasting {
			s.step("store", st, "The store is ready. A service runs it, also after a reboot.")
			return
		}
	}
	s.step("store", st, "The store is ready. Any command that needs it starts it.")
}
