package cli

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/typed"
	"holdfast/vault/jobs"
)

// Span is a flag for how long the command does something: a lone "m" is minutes.
type Span time.Duration

// Type is what help calls the value.
func (s *Span) Type() string { return "duration" }

func (s Span) String() string { return time.Duration(s).String() }

// Set reads what was typed.
func (s *Span) Set(text string) error {
	d, err := typed.ParseDuration(text, typed.Minutes)
	*s = Span(d)
	return err
}

// SpanFlag adds a flag for a duration to a command.
func SpanFlag(c *cobra.Command, p *time.Duration, name string, value time.Duration, usage string) {
	*p = value
	c.Flags().Var((*Span)(p), name, usage)
}

// Loudness is the flag -q. Given twice it silences the results of a job as well.
type Loudness struct{ Quiet, Silent *bool }

// Type makes it a flag without a value.
func (l Loudness) Type() string { return "bool" }

func (l Loudness) String() string { return strconv.FormatBool(l.Quiet != nil && *l.Quiet) }

// Set counts how often it is given; =false takes it back.
func (l Loudness) Set(text string) error {
	on, err := strconv.ParseBool(text)
	*l.Silent = on && *l.Quiet
	*l.Quiet = on
	return err
}

// VaultFlags adds the flags that all commands about a vault have.
func (a *App) VaultFlags(c *cobra.Command) {
	c.PersistentFlags().StringVar(&a.Vault, "vault", "", "name or ID of the vault (default: the only vault on this machine)")
	c.PersistentFlags().Var(&a.Wait, "retry-lock", "how long to wait for another holdfast process that is writing to the vault, such as 2h")
}

// ForJob returns the app for a job's backup or keep rules. The job's keys name the vault.
func (a *App) ForJob() *App {
	step := a.ForStep("")
	step.Twice, step.Silent = a.Twice, a.Twice
	return step
}

// ReadJobKeys sets the flags of c from a line of package jobs, which begins with the verb. A job's key is defined as
// the flag of that name, so both accept the same values and give the same errors.
func (a *App) ReadJobKeys(c *cobra.Command, line []string) error {
	a.VaultFlags(c)
	StrictValues(c)
	if err := c.ParseFlags(line[1:]); err != nil {
		return a.FlagError(err)
	}
	return nil
}

var flagWord = regexp.MustCompile(`--[a-z][a-z-]*`)

// InJobKeys words a usage error by the keys of a job. The flags that stand for them were never typed.
func InJobKeys(j jobs.Job, err error) error {
	if err == nil || exit.Explain(err).Exit != exit.Usage {
		return err
	}
	keys := map[string]string{"--tag": "tags", "--hold": "keep.hold", "--group-by": "keep.group-by"}
	for _, s := range j.Settings() {
		keys["--"+strings.ReplaceAll(s.Key(), ".", "-")] = s.Key()
	}
	keyOf := func(flag string) string {
		if key, isKey := keys[flag]; isKey {
			return key
		}
		return flag
	}
	text := flagWord.ReplaceAllStringFunc(err.Error(), keyOf)
	if invalid := new(pflag.InvalidValueError); errors.As(err, &invalid) {
		text = fmt.Sprintf("%s: %q is not valid: %v", keyOf("--"+invalid.GetFlag().Name), invalid.GetValue(), invalid.Unwrap())
	}
	if text == err.Error() {
		return err
	}
	return exit.WithHint(errors.New(text), exit.Usage, exit.Explain(err).Hint)
}
