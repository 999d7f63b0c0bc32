package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/pflag"

	"holdfast/app/move"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
)

// This file holds how today's files go before the history, in vault move and in setup, when the old vault has no quorum.

const (
	moveFlag       = "move"
	todoUnfinished = "move_unfinished"
)

// backUpFirst runs the jobs of the old vault, which find the new one by themselves.
func (m *mover) backUpFirst(ctx context.Context) (saved bool) {
	all := m.move.JobsOfOld()
	m.goesFirst = len(all) > 0
	if m.ofSetup { // it has run them
		return !m.unsaved
	}
	if len(all) == 0 {
		m.session.say("The old vault takes no backups, and this machine has no job. To save files while the history is carried, run this beside the move:")
		m.session.line("  %v", remedy.Command{"backup", "PATH", "--vault", m.move.NewName})
		return true
	}
	m.session.say("The old vault takes no backups, so today's files go before the history.")
	for _, j := range all {
		err := m.session.runJob(ctx, j)
		if err == nil || ctx.Err() != nil {
			continue
		}
		switch exit.Explain(err).Exit {
		case exit.Busy, exit.Unread, exit.Below: // its timer runs it, or its snapshot is saved
			m.session.Warn("job %s: %v", j.Name, err)
		default:
			m.session.Warn("job %s has NOT saved today's files: %v", j.Name, err)
			m.unsaved = true
			m.session.todo("run_job", "Job "+j.Name+" has failed. Fix the cause that is named above, and run:", m.session.command("run", j.Name))
		}
	}
	return !m.unsaved
}

// startMove is setup's first step if the vault takes no backups. It makes the new vault, and leaves the history to
// finishMove. Done says that a dry run has ended.
func (s *installer) startMove(ctx context.Context, paths []string) (done bool, _ error) {
	h, err := cli.Home()
	if err != nil || s.session.from.Address != "" || len(s.plan.Store) > 0 {
		return false, err
	}
	found, err := move.Find(move.Config{Home: h}, cmp.Or(s.session.Vault, s.plan.Name, s.session.VaultRef()), true)
	if err != nil && s.session.mayMove {
		return false, exit.WithRemedy(err, exit.Explain(err).Exit, remedy.Stepf("--move needs a vault that this machine may read; first run %v",
			remedy.Command{"recover", "--phrase-file", "KIT"}))
	}
	if err != nil {
		return false, nil //nolint:nilerr // setup makes a vault, or reports the same error
	}
	m := s.mover()
	m.retry = s.typed(paths).With("--" + moveFlag)
	if wanted, err := s.wantsMove(ctx, m, found, paths); !wanted || err != nil {
		return false, err
	}
	if err := s.checkBeforeMove(ctx, paths); err != nil {
		return false, err
	}
	m.plan.KitFile = s.plan.KitFile
	if err := m.explain(ctx, m.begin(ctx, found.Name, paths)); err != nil || s.session.timers.Dry {
		return true, err
	}
	s.adopt(m)
	s.plan.Carried = true
	if m.move.Stage == move.Moved {
		s.session.left = append(s.session.left, m.forSetup...)
	} else {
		s.session.moving = m
	}
	return false, nil
}

// mover returns a move that takes the flags which both commands have.
func (s *installer) mover() *mover {
	m := newMover(&session{App: s.session.App, work: s.session.work, flags: s.session.flags, set: s.session.set, plan: &setup.Plan{Request: s.plan.Request}})
	m.ofSetup, m.plan.Phrase = true, ""
	for i, t := range waitingTimes {
		m.plan.Times[i] = prose.Mark(s.session.given(t.flag), s.plan.Times[i]) // the others are the old vault's
	}
	if s.session.given("strict-holds") {
		m.strict = fmt.Sprintf("%.0fs", s.plan.StrictLimit.Seconds())
	}
	return m
}

// adopt leaves setup a machine that has its vault, and drops the flags that the move has used.
func (s *installer) adopt(m *mover) {
	s.plan.FormerKit, s.plan.Phrase, s.plan.Name, s.plan.KitFile, s.session.Vault = s.plan.Phrase, "", "", "", m.plan.Name
	s.plan.Guardians, s.plan.Operators = nil, nil
	for _, used := range []string{"kit", "guardian", "threshold", "operator"} {
		s.session.set.Lookup(used).Changed = false
	}
}

// typed returns this command line, without the flags that a hint adds. A placeholder stands for a value that may be secret.
func (s *installer) typed(paths []string) remedy.Command {
	line := append(remedy.Command{"setup"}, paths...)
	s.session.set.Visit(func(f *pflag.Flag) {
		list, isList := f.Value.(pflag.SliceValue)
		switch {
		case slices.Contains([]string{moveFlag, leaveHistoryFlag, "allow-few-operators"}, f.Name):
		case f.Name == "webhook", f.Name == offsiteFlag:
			line = line.With("--"+f.Name, "ADDRESS")
		case isList:
			for _, value := range list.GetSlice() {
				line = line.With("--"+f.Name, value)
			}
		case f.NoOptDefVal == "":
			line = line.With("--"+f.Name, f.Value.String())
		case f.Value.String() == "true":
			line = line.With("--" + f.Name)
		}
	})
	return line
}

// wantsMove shows whether the vault needs a move, and asks where the owner has to decide.
func (s *installer) wantsMove(ctx context.Context, m *mover, found *move.Move, paths []string) (bool, error) {
	need, st := found.NeedOfSetup(ctx, s.session.mayMove, s.session.Options())
	if need == move.MustJoinFirst {
		rebuilt, err := s.session.nodeBeforeMove(ctx, found)
		if err != nil {
			return false, err
		}
		if rebuilt {
			need, st = found.NeedOfSetup(ctx, s.session.mayMove, s.session.Options())
		}
	}
	switch need {
	case move.NotInQuestion:
		return false, nil
	case move.Needed:
		return true, nil
	case move.NotStopped:
		if s.session.mayMove {
			s.session.Say("vault %s has not lost its quorum, so it is not moved", found.Name)
		}
		return false, ctx.Err()
	case move.MustJoinFirst, move.IfOwnerAgrees:
	}
	isFew := st.LeavesFew()
	refusal := exit.WithRemedy(errors.New(st.String()), exit.Network, st.Ways(s.typed(paths), isFew)...)
	if need == move.MustJoinFirst || !s.session.asks(true) {
		return false, refusal
	}
	s.session.say("The vault %s can be read, but %s. If the nodes of %s are only off, have them started. If they are gone for good, "+
		"this machine can back up into a new vault with a new kit, and then carry the history there.%s",
		found.Name, st, prose.Some(st.Silent), prose.Mark(isFew, " That vault may have fewer than 4 operators, and so less protection."))
	if wanted, err := s.session.confirmOr(ctx, "Are they gone for good, and does this machine replace a lost one? Then move", "no"); !wanted {
		return false, cmp.Or(err, refusal)
	}
	m.plan.AllowFew, s.plan.TakeOver = m.plan.AllowFew || isFew, true
	return true, nil
}

// begin makes the new vault and shows its kit. It finishes a switch that was cut off.
func (m *mover) begin(ctx context.Context, name string, paths []string) error {
	config, err := m.config()
	if err != nil {
		return err
	}
	if !m.session.timers.Dry {
		unlock, err := m.session.lock(ctx)
		if err != nil {
			return err
		}
		defer unlock()
	}
	if m.move, err = move.Find(config, name, true); err != nil {
		return err
	}
	if m.move.Stage == move.Switching {
		return m.proceed(ctx)
	}
	m.plan.Name = m.move.Name
	m.plan.Unlisted, _ = setup.SourcesOf(paths, nil) // they are checked, and the kit must lie outside them
	if err := m.choose(); err != nil {
		return err
	}
	return m.move.Begin(ctx)
}

// finishMove carries the history after setup's first backups. It waits with that while the lost machine's jobs are not resumed.
func (s *installer) finishMove(ctx context.Context, hasJobs bool) error {
	m := s.session.moving
	if !hasJobs && s.plan.Successor().AwaitsJobs() {
		s.session.todo(todoUnfinished, "The history is not carried yet, because today's files go first. Setup goes on with it once a job exists. To carry it now:",
			s.session.command("vault", "move", "--vault", s.plan.Name))
		return nil
	}
	m.unsaved, m.plan.Draft = !s.session.saved, s.plan.Draft
	if err := m.explain(ctx, m.proceed(ctx)); err != nil {
		s.session.todo(todoUnfinished, "The move is not finished. Until it is, jobs back up into the new vault, and a recovery needs both kits.")
		return err
	}
	s.session.left, s.session.moving, s.session.Vault = append(s.session.left, m.forSetup...), nil, s.plan.Name
	return nil
}

// writtenVault returns this machine's name for the vault that takes its backups.
func (s *session) writtenVault() string {
	if s.moving != nil {
		return s.moving.move.Target()
	}
	return s.plan.Name
}
