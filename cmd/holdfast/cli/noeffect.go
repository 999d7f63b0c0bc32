package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// NoEffect is the rule that some flags do nothing in one use of a command. Its lists hold names of flags, with spaces
// between them. A condition can also be NAME=VALUE, or Arguments. A flag with its default value counts as not given.
type NoEffect struct {
	Flags   string // that do nothing
	With    string // if one of these is given; empty: always
	Without string // and none of these
	Why     string
}

// Arguments is the condition that a command has arguments.
const Arguments = "ARGS"

// Among returns the flags of a parsed command line that the rule applies to.
func (r NoEffect) Among(line *pflag.FlagSet) []string {
	isGiven := func(term string) bool { return lineHas(line, term) }
	isMode := r.With == "" || slices.ContainsFunc(strings.Fields(r.With), isGiven)
	if !isMode || slices.ContainsFunc(strings.Fields(r.Without), isGiven) {
		return nil
	}
	return slices.DeleteFunc(strings.Fields(r.Flags), func(name string) bool { return !isGiven(name) })
}

func lineHas(line *pflag.FlagSet, term string) bool {
	name, value, hasValue := strings.Cut(term, "=")
	f := line.Lookup(name)
	switch {
	case term == Arguments:
		return line.NArg() > 0
	case f == nil || !f.Changed:
		return false
	case hasValue:
		return f.Value.String() == value
	}
	return f.Value.String() != f.DefValue
}

// WarnOfNoEffect has a command apply the rules before it runs. They change nothing else, and the keys of a job are not
// subject to them.
func (a *App) WarnOfNoEffect(c *cobra.Command, rules []NoEffect) {
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		for _, r := range rules {
			for _, name := range r.Among(c.Flags()) {
				if !HasNoEffect(c.Flag(name)) {
					a.WarnNoEffect(name, r.Why)
				}
				_ = c.Flags().SetAnnotation(name, noEffectNote, []string{r.Why}) // the flag exists
			}
		}
		return run(c, args)
	}
}

const noEffectNote = "holdfast_no_effect"

// HasNoEffect reports whether a rule has applied to a flag of the running command.
func HasNoEffect(f *pflag.Flag) bool { return f.Annotations[noEffectNote] != nil }

// WarnNoEffect says that a flag does nothing, and why.
func (a *App) WarnNoEffect(flag, why string) { a.Warn("--%s has no effect: %s", flag, why) }

// WarnOfRepeats has a command, and those below it, warn of each value of a flag that a later one replaces.
// It is for a flag that takes one value, although it looks as if it could be repeated.
func (a *App) WarnOfRepeats(c *cobra.Command, name string) {
	for _, sub := range c.Commands() {
		a.WarnOfRepeats(sub, name)
	}
	f := c.Flags().Lookup(name)
	if f == nil {
		return
	}
	value, run := &repeated{Value: f.Value}, c.RunE
	f.Value = value
	c.RunE = func(c *cobra.Command, args []string) error {
		for _, given := range value.given {
			if last := value.String(); given != last {
				a.Warn("--%s %q has no effect: only the last one counts, which is %q", name, given, last)
			}
		}
		return run(c, args)
	}
}

// repeated is the value of a flag that remembers all that was typed for it.
type repeated struct {
	pflag.Value
	given []string
}

// Set reads what was typed.
func (f *repeated) Set(text string) error {
	f.given = append(f.given, text)
	return f.Value.Set(text)
}
