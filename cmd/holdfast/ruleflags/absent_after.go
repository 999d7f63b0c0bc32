package ruleflags

import (
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/vault/charters"
)

// absentAfter is the value of --absent-after.
type absentAfter charters.Following

// DefineAbsentAfter adds the flag by which a vault follows its operators. Preset says what holds without it.
func DefineAbsentAfter(fl *pflag.FlagSet, f *charters.Following, preset string) {
	fl.Var((*absentAfter)(f), "absent-after",
		"let the operators admit newcomers, and replace a member that has been absent this long, such as 30d; 0: only the kit changes operators (default: "+preset+")")
}

// NewVaultsFollow is the preset of --absent-after for a new vault.
const NewVaultsFollow = "30d in a closed network"

// Type is what help calls the value.
func (a *absentAfter) Type() string { return "duration" }

func (a *absentAfter) String() string {
	return prose.Mark(a.Consent != charters.Unsaid, a.After.String())
}

// Set reads what was typed. The range is checked once the network is known.
func (a *absentAfter) Set(text string) error {
	d, err := cli.ParseSpan(text)
	if err != nil {
		return err
	}
	*a = absentAfter{Consent: charters.Given, After: d}
	if d == 0 {
		a.Consent = charters.Refused
	}
	return nil
}
