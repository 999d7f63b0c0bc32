package ruleflags

import (
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/exit"
	"holdfast/ledger"
	"holdfast/vault/deletion/longpast"
)

// LongPastFlags set the long past. The zero value changes nothing.
type LongPastFlags struct {
	set    *pflag.FlagSet
	on     bool
	counts longpast.Rule
}

// Define adds the flags. Preset says in words what applies without them.
func (f *LongPastFlags) Define(fl *pflag.FlagSet, preset string) {
	f.set = fl
	fl.BoolVar(&f.on, "long-past", false, "hold "+longpast.Default().String()+"; =false turns that off (default: "+preset+")")
	fl.IntVar(&f.counts.Monthly, "keep-monthly", 0, "hold the first state of each month for `N` months")
	fl.IntVar(&f.counts.Yearly, "keep-yearly", 0, "hold the first state of each year for `N` years")
}

func (f LongPastFlags) given(name string) bool { return f.set != nil && f.set.Changed(name) }

func (f LongPastFlags) turnsOff() bool { return f.given("long-past") && !f.on }

// Check refuses counts that no vault can have, and flags that contradict each other.
func (f LongPastFlags) Check() error {
	if err := f.counts.Check(); err != nil {
		return exit.UsageError(err)
	}
	if f.turnsOff() && f.counts.On() {
		return exit.Usagef("--long-past=false excludes --keep-monthly and --keep-yearly")
	}
	return nil
}

// Apply returns a rule as the flags change it. A count that is not named stays, unless --long-past turns the rule on.
func (f LongPastFlags) Apply(r longpast.Rule) longpast.Rule {
	if f.turnsOff() {
		return longpast.Rule{}
	}
	if f.on && !r.On() {
		r = longpast.Default()
	}
	if f.given("keep-monthly") {
		r.Monthly = f.counts.Monthly
	}
	if f.given("keep-yearly") {
		r.Yearly = f.counts.Yearly
	}
	return r
}

// Alter adds the flags' effect on the rule in force to another change of a charter.
func (f LongPastFlags) Alter(inForce longpast.Rule, other func(*ledger.Charter) error) func(*ledger.Charter) error {
	return func(c *ledger.Charter) error {
		if r := f.Apply(inForce); r != inForce {
			c.LongPast = r.Encode()
		}
		return other(c)
	}
}

// LongPastText says in sentences what a rule keeps, and what that costs.
func LongPastText(r longpast.Rule) string {
	if !r.On() {
		return "Monthly and yearly snapshots are off: no new state is held automatically."
	}
	return "The vault holds " + r.String() + ". " + longpast.Cost
}
