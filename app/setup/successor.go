package setup

import (
	"slices"

	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
	"holdfast/vault/handover"
	"holdfast/vault/jobs"
)

// Successor is a plan's view of the lost machines that this one may replace.
type Successor struct{ *Plan }

// Successor returns that view. It changes the plan itself.
func (p *Plan) Successor() Successor { return Successor{p} }

// Book returns the record of the lost machines.
func (s Successor) Book() resume.Book { return resume.Book{Home: s.Home, Vault: s.Name} }

// LikelyLost keeps the machines that have this one's name or paths, or that this run has revoked. If there is none, a
// recovered machine may have replaced any, and a further machine has replaced none.
func (s Successor) LikelyLost(all []settings.Machine) []settings.Machine {
	likely := slices.DeleteFunc(slices.Clone(all), func(m settings.Machine) bool {
		isAlike := m.Host == s.Host || resume.BackedUp(m, s.Sources.Paths)
		return !isAlike && !slices.Contains(s.Revoked, m.Device)
	})
	asksForLost := len(s.Sources.Paths) == 0 || s.answersAboutLost() || !s.AsOf.IsZero()
	isRecovered := s.hasOldData() || asksForLost
	if len(likely) == 0 && isRecovered {
		return all
	}
	return likely
}

func (s Successor) hasOldData() bool { return s.WasReader || s.Carried || len(s.Store) > 0 }

// SettingsHere leaves out what cannot be read, which resumes nothing.
func (s Successor) SettingsHere() settings.Settings {
	here, _ := settings.Collect(s.Home, s.Name, s.Draft.File)
	return here
}

// ApplyFlags notes what the flags say about the lost machines.
func (s Successor) ApplyFlags(r *resume.Record) {
	if s.Carried { // the move has noted all machines
		var all []settings.Machine
		for _, l := range r.Machines {
			all = append(all, l.Machine)
		}
		likely := s.LikelyLost(all)
		r.Machines = slices.DeleteFunc(r.Machines, func(l resume.Lost) bool {
			return !slices.ContainsFunc(likely, func(m settings.Machine) bool { return m.Device == l.Device })
		})
	}
	replacesOnlyOne := s.TakeOver && len(r.Machines) == 1
	for i := range r.Machines {
		l := &r.Machines[i]
		l.MoveTo(s.Sources.Paths)
		l.Revoked = l.Revoked || slices.Contains(s.Revoked, l.Device)
		l.Replaced = l.Replaced || replacesOnlyOne
		l.Recovered = l.Recovered || s.hasOldData() || s.TakeOver
		for _, j := range s.JobsOfVault() {
			if id := resume.ScheduleID(j.Name); slices.Contains(s.Decline, id) {
				l.Done = resume.Union(l.Done, []string{id})
			}
		}
		for _, item := range resume.ItemsOf(l.Settings) {
			isDeclined := slices.Contains(s.Decline, item.ID) || slices.Contains(s.Decline, DeclineAll)
			isUnwantedRoute := item.ID == resume.Routes && s.NoNotify
			if isDeclined || isUnwantedRoute {
				l.Done = resume.Union(l.Done, []string{item.ID})
			}
		}
	}
}

// Finish notes that an item is resumed or declined, whichever machines had it.
func (s Successor) Finish(id string) error {
	if !resume.Any(s.Home) {
		return nil
	}
	return s.Book().Update(func(r *resume.Record) {
		for i := range r.Machines {
			r.Machines[i].Done = resume.Union(r.Machines[i].Done, []string{id})
		}
	})
}

// AnsweredKeys are the keys of a job for which a flag has replaced the lost machine's value.
func (s Successor) AnsweredKeys() []string {
	if s.NoSchedule || s.Given.Schedule {
		return []string{"schedule"}
	}
	return nil
}

// AwaitsJobs reports whether a lost machine had jobs that are neither resumed nor declined.
func (s Successor) AwaitsJobs() bool {
	record, _ := s.Book().Load() // the command has reported that
	for _, l := range record.Machines {
		for _, item := range l.Open(s.SettingsHere()) {
			if len(item.Jobs) > 0 {
				return true
			}
		}
	}
	return false
}

// IsAboutToBeMade reports whether the job and the routes that the flags describe do all that an item did.
func (s Successor) IsAboutToBeMade(item resume.Item) bool {
	planned := settings.Settings{Notify: settings.RoutesOf(s.Tell)}
	if s.NeedsJob() {
		j := s.NewJob()
		keys := s.defaultKeys().With("paths", j.Paths...).With("exclude", j.Exclude...)
		if j.IgnoreFile != "" {
			keys = keys.With("ignore-file", j.IgnoreFile)
		}
		planned.Jobs = []settings.Job{{Keys: keys}}
	}
	return item.IsDoneBy(planned, s.AnsweredKeys()...)
}

// HandOn has the first backups into a vault compared with the last ones of the machines that this one replaces there.
// It leaves what a move or an earlier run has handed on.
func (s Successor) HandOn(target string) error {
	if earlier, _ := handover.Load(s.Home.VaultDir(target)); len(earlier.Backups) > 0 { // a damaged record is replaced
		return nil
	}
	record, _ := s.Book().Load() // the command has reported that
	replacesAll := s.WasReader || len(s.Store) > 0
	var replaced []settings.Machine
	for _, l := range record.Machines {
		if l.IsGone() || replacesAll {
			replaced = append(replaced, l.Machine)
		}
	}
	return s.Book().HandOn(replaced, s.Now())
}

// groupAsBefore splits a new job into one for each of the lost machine's jobs that had some of its paths, and one for the rest.
// Each can then be resumed on its own. All paths were typed by the owner.
func (s Successor) groupAsBefore(j jobs.NewJob) (all []jobs.NewJob) {
	record, _ := s.Book().Load()
	isTaken := func(name string) bool {
		return s.nameTaken(name) || slices.ContainsFunc(all, func(other jobs.NewJob) bool { return other.Name == name })
	}
	for _, l := range record.Machines {
		for _, old := range namesakesFirst(l.Jobs, j.Name) {
			isOld := func(path string) bool { return slices.Contains(old.Paths(), path) }
			part := j
			part.Paths = slices.DeleteFunc(slices.Clone(j.Paths), func(path string) bool { return !isOld(path) })
			if len(part.Paths) > 0 {
				part.Name, j.Paths = freeName(old.Name, isTaken), slices.DeleteFunc(slices.Clone(j.Paths), isOld)
				all = append(all, part)
			}
		}
	}
	if len(j.Paths) > 0 {
		j.Name = NameAfter(j.Paths[0], isTaken)
		all = append(all, j)
	}
	return all
}

// namesakesFirst decides between old jobs that share a path.
func namesakesFirst(all []settings.Job, name string) []settings.Job {
	if i := slices.IndexFunc(all, func(j settings.Job) bool { return j.Name == name }); i > 0 {
		return slices.Concat(all[i:i+1], all[:i], all[i+1:])
	}
	return all
}

func freeName(wanted string, isTaken func(string) bool) string {
	if isTaken(wanted) {
		return NameAfter(wanted, isTaken)
	}
	return wanted
}
