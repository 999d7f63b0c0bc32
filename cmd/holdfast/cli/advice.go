package cli

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/store/seats"
	"holdfast/vault"
	"holdfast/vault/failure"
	"holdfast/vault/local"
	"holdfast/vault/status"
)

// Outcome is what a command has reported as wrong, with the remedies that its hints word. A caller in the same
// process reads it after the command has ended.
type Outcome struct {
	Verdict  concern.Concern   // the first line of status
	Concerns []concern.Concern // of status
	Failure  error             // see exit.PlanOf
}

// WithAdvice gives the failures of a command, and of all below it, the hints that depend on the state
// of the vault that it opened last. Causes has those that depend on the error alone.
func (a *App) WithAdvice(c *cobra.Command) {
	for _, below := range c.Commands() {
		a.WithAdvice(below)
	}
	if run := c.RunE; run != nil {
		c.RunE = func(c *cobra.Command, args []string) error {
			a.Hints.begin(c)
			return a.withOldVaults(c, a.Advised(c, run(c, args)))
		}
	}
}

// Advised gives those hints to one failure. The command's name and flags decide which of them apply.
func (a *App) Advised(c *cobra.Command, err error) error {
	if lapse := new(failure.LapseError); errors.As(err, &lapse) && !errors.As(err, new(exit.Hinted)) {
		return exit.WithRemedy(err, exit.NoRight, lapse.Next...)
	}
	if err == nil || c.Context().Err() != nil {
		return err
	}
	err = a.inOwnWords(c, a.byHoldings(c, err))
	if s := a.lastVault.Load(); s != nil {
		err = a.withNowHint(c, s, a.advise(s, err))
	}
	return a.withCopies(c, err)
}

// StandIn returns a command that has only a name, such as "offsite add". Work that is called as a function gives it
// to Advised, and so fails with the same hints as the typed command.
func StandIn(ctx context.Context, verbs string) *cobra.Command {
	c := &cobra.Command{Use: verbs, Annotations: map[string]string{cobra.CommandDisplayNameAnnotation: verbs}}
	c.SetContext(ctx)
	return c
}

func (a *App) advise(s *vault.Session, err error) error {
	if exit.PlanOf(err).Has(situation.KindOf(status.StepReplace)) {
		return withinRules(s, err)
	}
	if errors.As(err, new(exit.Hinted)) {
		return err
	}
	if lapse := failure.Lapse(s, err); lapse != nil {
		return exit.WithRemedy(err, exit.Explain(err).Exit, lapse.Next...)
	}
	if advisesReplacement(err) {
		return withinRules(s, a.withWaysOn(s, err))
	}
	return a.withWaysOn(s, err)
}

// MoreHint adds a step to the hint of an error, and changes nothing else about it.
type MoreHint struct {
	Err  error
	Step remedy.Remedy
}

func (m MoreHint) Error() string { return m.Err.Error() }
func (m MoreHint) Unwrap() error { return m.Err }

// UsesStore reports whether the vault that was opened last has a seat in one person's store.
func (a *App) UsesStore() bool {
	s := a.lastVault.Load()
	return s != nil && slices.ContainsFunc(s.Replica.Charter().Members, func(m ledger.Member) bool {
		_, own := seats.ParseZone(m.Zone)
		return own
	})
}

// byHoldings keeps a command from calling data lost that a copy may have, and from advising to wait for a repair
// that has no room. The command itself has seen only the shards that it asked for.
func (a *App) byHoldings(c *cobra.Command, err error) error {
	s, e := a.lastVault.Load(), exit.Explain(err)
	if s == nil || IsUnder(c, "offsite", "recover", "setup", "demo", "testnet") {
		return err
	}
	switch {
	case e.Exit == exit.Lost && health.MayHaveCopy(s):
		if f, _, ok := statusAnew(c.Context(), s); ok {
			return inCopy(f.Status, err)
		}
	case e.Exit == exit.Below && !someAreSilent(s):
		if f, step, ok := statusAnew(c.Context(), s); ok && step.Kind == status.StepMakeRoom {
			text := e.Message + prose.Mark(len(step.Full) > 0, ": the disk with "+prose.Some(step.Full)+" is full")
			plan := f.PlanForEnds(step)
			if plan == nil {
				plan = a.Situation().Plan(step)
			}
			return exit.WithRemedy(FolderError{text, err}, exit.Below, plan...)
		}
	}
	return err
}

// inCopy rewords a loss at the nodes. While a copy may have the data, it is only out of reach.
func inCopy(st status.Status, err error) error {
	switch {
	case len(st.Rescue.From) > 0:
		gone := prose.TermsError{Network: "some data is gone from the nodes", Disks: "some data is gone from the disks"}
		text := gone.Network + ", but " + health.InCopy(st)
		if errors.As(err, new(exit.Hinted)) { // the command has listed what failed
			text = err.Error() + "; " + text
		}
		plan := append(situation.Store{}.Plan(st.NextForLoss()), remedy.Remedy{Text: "then run the same command again"})
		return exit.WithRemedy(FolderError{text, errors.Join(err, gone)}, exit.OutOfReach, plan...)
	case st.CopiesUnseen:
		return exit.WithRemedy(err, exit.Lost, situation.UnlessElsewhere(exit.PlanOf(err))...)
	}
	return err
}

// statusAnew opens the vault again, since the command has closed it. The facts have the charter, the status and the ends.
func statusAnew(ctx context.Context, closed *vault.Session) (_ health.Facts, _ status.Step, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, measureLimit)
	defer cancel()
	s, err := vault.Open(ctx, closed.Replica.Home, closed.Replica.Profile.Name, local.Options{Now: closed.Replica.Options.Now})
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
