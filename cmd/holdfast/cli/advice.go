package cli

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"holdfast/app/diagnosis"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/situation"
	"holdfast/internal/concern"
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
			return a.withOldVaults(c, a.withNowHint(c, a.diagnose(c.Context(), factsOf(c), run(c, args))))
		}
	}
}

// Advised gives those hints to the failure of a command's work that was called as a function. Name is that of the
// command, such as "offsite add".
func (a *App) Advised(ctx context.Context, name string, err error) error {
	return a.diagnose(ctx, diagnosis.Command{Name: name}, err)
}

func (a *App) diagnose(ctx context.Context, c diagnosis.Command, err error) error {
	r := a.Diagnosis()
	r.Command = c
	a.Hints.change(func() { r.Told = a.Hints.told })
	return r.Diagnose(ctx, err)
}

// Diagnosis returns what this run knows about its vault.
func (a *App) Diagnosis() diagnosis.Request {
	r := diagnosis.Request{Vault: a.VaultRef(), Session: a.lastVault.Load(), Now: a.Clock, Classify: exit.Classify, UnmountedBy: a.UnmountedBy}
	if h, err := Home(); err == nil { // otherwise the command says why
		r.Home = h
	}
	return r
}

// Situation looks at the folders of the vault that was opened last, or else of the one that the command names.
func (a *App) Situation() situation.Store { return a.Diagnosis().Situation() }

// RefuseUnmounted fails at once if a job has unmounted every disk of a vault.
func (a *App) RefuseUnmounted(vault string) error {
	if a.CheckOnly {
		return nil
	}
	return a.Diagnosis().RefuseUnmounted(vault)
}

func factsOf(c *cobra.Command) diagnosis.Command {
	facts := diagnosis.Command{
		Name: VerbPath(c), Kit: flagText(c, "phrase-file"), Copy: cmp.Or(flagText(c, "offsite"), flagText(c, "from-offsite")),
		Snapshot: flagText(c, "snapshot"), Bucket: flagText(c, "bucket"), Target: flagText(c, "target"),
	}
	if IsUnder(c, "restore") {
		facts.Snapshot = c.Flags().Arg(0)
	}
	return facts
}

// flagText returns the value of a flag; empty unless it was given.
func flagText(c *cobra.Command, name string) string {
	if f := c.Flag(name); f != nil && f.Changed {
		return f.Value.String()
	}
	return ""
}
