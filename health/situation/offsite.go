package situation

import (
	"slices"

	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/placement/holdings"
	"holdfast/recovery/keptkit"
	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
	"holdfast/vault/local"
	"holdfast/vault/status"
)

// This file holds the copies that are named when data cannot be read. None of them is contacted.
//
// SPEC: Before data is called lost, the hint names every copy that this machine, the kit or the vault's settings know.

// mostTravelled limits the addresses that are taken from the settings of one machine.
const mostTravelled = 8

// Told is what a command has read about copies, beyond what this machine keeps.
type Told struct {
	Kit      local.Kit
	Machines []settings.Machine
}

// Leads returns the copies that this machine has added, or has seen in a kit or in a lost machine's settings.
func (s Store) Leads() []holdings.Lead { return s.LeadsWith(Told{}) }

// LeadsWith is Leads with what a command was told. The copies that only settings name come last.
func (s Store) LeadsWith(told Told) (all []holdings.Lead) {
	var own []string
	for _, r := range s.records() {
		own = append(own, r.Address.String())
	}
	own = append(own, told.Kit.Copies...)
	if s.vault.Defined() {
		own = keptkit.KnownCopies(local.Home{Dir: s.home}, s.vault, own)
	}
	for _, address := range own {
		all = append(all, holdings.Lead{Address: address})
	}
	for _, m := range slices.Concat(told.Machines, s.lostMachines()) {
		for _, c := range m.Copies[:min(len(m.Copies), mostTravelled)] {
			isNamed := slices.ContainsFunc(all, func(l holdings.Lead) bool { return l.Address == c.Address })
			if _, err := remote.ParseAddress(c.Address); err == nil && !isNamed {
				all = append(all, holdings.Lead{Address: c.Address, Travelled: true})
			}
		}
	}
	return all
}

// WithCopies adds to a plan the command for each copy that it does not read yet.
func WithCopies(plan remedy.Plan, leads []holdings.Lead) remedy.Plan {
	for _, l := range leads {
		r := remedy.Remedy{
			Kind: ReadCopy, Text: "to look for the data in the off-site copy", Names: []string{l.Address},
			Command: remedy.Command{"recover", "--phrase-file", "KIT", "--target", "DIR", "--offsite", l.Address},
		}
		if l.Travelled {
			r.Kind, r.Text = ReadTravelled, "the vault's settings name an off-site copy; if you know its address, look for the data there"
		} else if plan.Has(ReadCopy) {
			r.Text = "in another copy"
		}
		if !slices.ContainsFunc(plan, func(old remedy.Remedy) bool { return IsOfCopy(old) && old.Names[0] == l.Address }) {
			plan = withSearch(plan, r)
		}
	}
	return plan
}

// IsOfCopy reports whether WithCopies has added a remedy.
func IsOfCopy(r remedy.Remedy) bool { return r.Kind == ReadCopy || r.Kind == ReadTravelled }

// WithDisks adds to a plan for lost data the command that reads the store's files. It can combine the good blocks of
// damaged pieces, which the running store does not serve.
func (s Store) WithDisks(plan remedy.Plan) remedy.Plan {
	if paths := s.Salvageable(); s.Alone && paths != nil && !plan.Has(ReadDisks) {
		return withSearch(plan, ReadOffline("to piece together what is left on the disks", paths...))
	}
	return plan
}

// withSearch adds a way to look for data. The first such way turns the acceptance of a loss into a last resort.
func withSearch(plan remedy.Plan, search remedy.Remedy) remedy.Plan {
	plan = slices.Clone(plan)
	at := slices.IndexFunc(plan, func(r remedy.Remedy) bool { return r.Destroys && r.Kind != StartOver })
	if at >= 0 && !plan.Has(ReadCopy, ReadTravelled, ReadDisks, KindOf(status.StepOtherCopy)) {
		plan[at].Text = "failing that, " + plan[at].Text
	}
	return append(plan, search)
}

// Healing returns the remedy by which this machine's copies put lost data back; nil if it has added none.
func (s Store) Healing() remedy.Plan {
	if records := s.records(); len(records) > 0 {
		return s.Plan(status.Step{Kind: status.StepFromCopy, Names: []string{records[0].Address.String()}})
	}
	return nil
}

// newestCopy returns the address of the newest whole copy that this machine has made; empty if there is none.
func (s Store) newestCopy() string {
	if records := s.records(); len(records) > 0 && records[0].IsComplete() {
		return records[0].Address.String()
	}
	return ""
}

// records returns the copies that were added on this machine, the newest first.
func (s Store) records() (all []destination.Record) {
	for _, p := range s.profiles() {
		found, _ := destination.Open(local.Home{Dir: s.home}, p).List() // status reports a record that cannot be read
		all = append(all, found...)
	}
	slices.SortStableFunc(all, func(a, b destination.Record) int { return b.Complete.Compare(a.Complete) })
	return all
}

func (s Store) lostMachines() (all []settings.Machine) {
	for _, p := range s.profiles() {
		record, _ := resume.Book{Home: local.Home{Dir: s.home}, Vault: p.Name}.Load() // the next setup mends a damaged one
		for _, lost := range record.Machines {
			all = append(all, lost.Machine)
		}
	}
	return all
}

func (s Store) profiles() (all []local.Profile) {
	if !s.vault.Defined() {
		return nil
	}
	h := local.Home{Dir: s.home}
	names, _ := h.Names() // without profiles no copy is known
	for _, name := range names {
		if p, err := h.Load(name); err == nil && p.Vault == s.vault {
			all = append(all, p)
		}
	}
	return all
}
