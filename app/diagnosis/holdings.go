package diagnosis

import (
	"context"
	"errors"

	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/errkind"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault"
	"holdfast/vault/status"
)

// byHoldings keeps a command from calling data lost that a copy may have, and from advising to wait for a repair
// that has no room. The command itself has seen only the shards that it asked for.
func (r Request) byHoldings(ctx context.Context, err error) error {
	s, kind := r.Session, r.kindOf(err)
	if s == nil || r.Command.isUnder("offsite", "recover", "setup", "demo", "testnet") {
		return err
	}
	switch {
	case kind == errkind.Lost && health.MayHaveCopy(s):
		if f, _, ok := statusAnew(ctx, s); ok {
			return r.inCopy(f.Status, err)
		}
	case kind == errkind.LowMargin && !someAreSilent(s):
		if f, step, ok := statusAnew(ctx, s); ok && step.Kind == status.StepMakeRoom {
			text := err.Error() + prose.Mark(len(step.Full) > 0, ": the disk with "+prose.Some(step.Full)+" is full")
			plan := f.PlanForEnds(step)
			if plan == nil {
				plan = r.Situation().Plan(step)
			}
			return remedy.Fail(FolderError{text, err}, errkind.LowMargin, plan...)
		}
	}
	return err
}

// inCopy rewords a loss at the nodes. While a copy may have the data, it is only out of reach.
func (r Request) inCopy(st status.Status, err error) error {
	switch {
	case len(st.Rescue.From) > 0:
		gone := errors.New("some data is gone from where it was stored")
		text := gone.Error() + ", but " + health.InCopy(st)
		if hasChosenSteps(err) { // the command has listed what failed
			text = err.Error() + "; " + text
		}
		plan := append(situation.Store{}.Plan(st.NextForLoss()), remedy.Remedy{Text: "then run the same command again"})
		return remedy.Fail(FolderError{text, errors.Join(err, gone)}, errkind.OutOfReach, plan...)
	case st.CopiesUnseen:
		return remedy.Fail(err, errkind.Lost, situation.UnlessElsewhere(r.planOf(err))...)
	}
	return err
}

// statusAnew opens the vault again, since the command has closed it. The facts have the charter, the status and the ends.
func statusAnew(ctx context.Context, closed *vault.Session) (_ health.Facts, _ status.Step, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, measureLimit)
	defer cancel()
	s, err := reopen(ctx, closed)
	if err != nil {
		return health.Facts{}, status.Step{}, false
	}
	defer s.Close()
	standing, err := s.Replica.Sync(ctx)
	if err != nil {
		return health.Facts{}, status.Step{}, false
	}
	st, err := s.Inspector.Status(ctx, status.StatusSamples)
	if err != nil {
		return health.Facts{}, status.Step{}, false
	}
	health.CountCopies(s, &st)
	return health.Facts{Charter: s.Replica.Charter(), Status: st, Ends: s.Inspector.Ends(ctx)}, st.Next(standing), true
}
