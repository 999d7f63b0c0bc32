package cli

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"holdfast/vault/jobs"
)

// KeyFlags binds variables to the keys of a job, through the flags that the keys declare. So a flag and its key are
// read by the same code.
type KeyFlags struct{ Set *pflag.FlagSet }

// Value binds a value with a syntax of its own.
func (k KeyFlags) Value(v pflag.Value, key string) {
	f := jobs.FlagOf(key)
	k.Set.VarP(v, f.Name, f.Short, f.Usage)
}

// Text binds one text.
func (k KeyFlags) Text(p *string, key string) {
	f := jobs.FlagOf(key)
	k.Set.StringVarP(p, f.Name, f.Short, "", f.Usage)
}

// Bool binds a switch.
func (k KeyFlags) Bool(p *bool, key string, preset bool) {
	f := jobs.FlagOf(key)
	k.Set.BoolVarP(p, f.Name, f.Short, preset, f.Usage)
}

// List binds a list that gains one value for each use.
func (k KeyFlags) List(p *[]string, key string) {
	f := jobs.FlagOf(key)
	k.Set.StringArrayVarP(p, f.Name, f.Short, nil, f.Usage)
}

// CommaList is List for values that may have commas between them.
func (k KeyFlags) CommaList(p *[]string, key string) {
	f := jobs.FlagOf(key)
	k.Set.StringSliceVarP(p, f.Name, f.Short, nil, f.Usage)
}

// ReadKeys gives the variables that bind names the values of a job, in the order of its file.
func ReadKeys(j jobs.Job, bind func(KeyFlags)) error {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	bind(KeyFlags{set})
	set.VisitAll(readAsDecimal)
	var keys []string
	for _, s := range j.Settings() {
		keys = append(keys, s.Key())
	}
	for _, key := range j.InFileOrder(keys...) {
		f := set.Lookup(jobs.FlagOf(key).Name)
		if f == nil {
			continue
		}
		if strings.HasPrefix(key, "keep.") && slices.Contains(neverEmpty, f.Name) { // no rule would keep less
			f.Value = NotEmpty{f.Value}
		}
		f.Changed = true
		if err := ReadKey(j, key, f.Value.Set); err != nil {
			return err
		}
	}
	return nil
}
