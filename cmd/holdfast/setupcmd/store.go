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

// planStore checks the folders of --store. Without the flag it finds the store that the machine has.
func (s *session) planStore() (err error) {
	if s.plan.StartOver {
		if err := s.planStartOver(); err != nil || s.plan.GivesUp() {
			return err
		}
	}
	if len(s.plan.Store) == 0 {
		s.plan.Own.Layout, _ = seats.Load(s.plan.Home.Dir) // the start of the nodes reports a damaged one
		return nil
	}
	if len(s.bootstrap)+len(s.plan.Operators) > 0 {
		return exit.Usagef("--store excludes --bootstrap and --operator")
	}
	s.plan.Own, err = s.folders().Plan(s.App)
	return err
}

// useStore lets the machine use a store that exists. A new one waits until the questions are answered.
func (s *session) useStore(ctx context.Context) (err error) {
	if len(s.plan.Store) == 0 || s.plan.GivesUp() {
		return nil
	}
	if err := s.checkStoreFits(); err != nil || s.plan.Own.New {
		return err
	}
	if err := s.checkStoreWritable(); err != nil || s.timers.Dry {
		return err
	}
	s.plan.Addrs, err = s.folders().Apply(ctx, s.App)
	return err
}

// checkStoreFits refuses folders that belong neither to the machine's vault nor to the kit's.
func (s *session) checkStoreFits() error {
	names, err := s.plan.Home.Names()
	if err != nil {
		return err
	}
	isInStore := func(name string) bool {
		p, _ := s.plan.Home.Load(name) // a damaged profile is in no store
		first, _ := p.FirstCharter()
		return first.Network == s.plan.Own.Network()
	}
	switch {
	case len(names) > 0 && !slices.ContainsFunc(names, isInStore):
		return thisstore.Explain(fmt.Errorf("%w, with its vault %s", ownstore.ErrJoined, names[0]))
	case s.plan.Words != nil:
		return thisstore.CheckKit(s.plan.Own, *s.plan.Words)
	case s.plan.Own.Adopted && len(names) == 0:
		return exit.WithHint(fmt.Errorf("the folders hold a store already, but %s lacks its keys", s.plan.Home.Dir), exit.Usage,
			"set "+cli.EnvHome+" as before; or add --phrase-file KIT, for a gateway with --take-over; to get files back first: holdfast recover --phrase-file KIT --store DIR")
	}
	return nil
}

// checkStoreWritable names a missing disk at once, where no other machine can make up for it.
func (s *session) checkStoreWritable() error {
	if err := ownstore.CheckRunnable(s.plan.Own.Layout); err != nil {
		return thisstore.Explain(err)
	}
	if s.plan.Own.Listen != "" || len(ownstore.Present(s.plan.Own.Layout)) >= ledger.Quorum(seats.Count) {
		return nil
	}
	for _, f := range s.plan.Own.Folders {
		if err := ownstore.CheckFolder(s.plan.Own.Layout, f); err != nil {
			return thisstore.Explain(err)
		}
	}
	return nil
}

// storeStep makes the store if it is new, and starts its nodes.
func (s *session) storeStep(ctx context.Context) (err error) {
	if !s.plan.OnStore() {
		return nil
	}
	if s.plan.GivesUp() {
		if err := s.giveUpStep(ctx); err != nil {
			return err
		}
	}
	if s.plan.Own.New {
		if s.plan.Addrs, err = s.folders().Apply(ctx, s.App); err != nil {
			return err
		}
	}
	s.serviceStep(ctx)
	if err := cmp.Or(thisstore.Start(ctx), thisstore.CheckSight(ctx, s.App)); err != nil || s.plan.Start != setup.StartNew {
		return err
	}
	if err := s.survey(ctx); err != nil {
		return err
	}
	return s.refused(s.plan.CheckEnough())
}

// serviceStep cannot fail, since the store needs no service.
func (s *session) serviceStep(ctx context.Context) {
	st := statePresent
	if s.plan.Own.New {
		st = stateDone
	}
	if !s.plan.NoSchedule {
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
