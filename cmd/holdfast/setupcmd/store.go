package setupcmd

import (
	"cmp"
	"context"

	"holdfast/app/messages"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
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
	err = s.refused(s.plan.CheckStoreFits())
	if err == nil && s.plan.Words != nil {
		err = thisstore.CheckKit(s.plan.Own, *s.plan.Words)
	}
	if err != nil || s.plan.Own.New {
		return err
	}
	if err := s.plan.CheckStoreWritable(); err != nil || s.timers.Dry {
		return s.refused(err)
	}
	s.plan.Addrs, err = s.folders().Apply(ctx, s.App)
	return err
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
			s.WarnAs(messages.WarnNotRunning, "the store has no service: %v", err)
		}
		if lasting {
			s.step("store", st, "The store is ready. A service runs it, also after a reboot.")
			return
		}
	}
	s.step("store", st, "The store is ready. Any command that needs it starts it.")
}
