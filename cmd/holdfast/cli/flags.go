package cli

import (
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/internal/typed"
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
func SpanFlag(fl *pflag.FlagSet, p *time.Duration, name string, value time.Duration, usage string) {
	*p = value
	fl.Var((*Span)(p), name, usage)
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
