package setupcmd

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/lossalarm"
	"holdfast/internal/ident"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
	"holdfast/vault"
	"holdfast/vault/handover"
	"holdfast/vault/jobs"
)

// This file holds how setup finds what a lost machine did, and names what is left of it.

const (
	resumeStepName = "resume"
	todoNotResumed = "not_resumed"
	todoNoJob      = "no_job"
	todoSuddenLoss = "sudden_loss"
	declineAll     = "all"
)

// resumeFlags answer the questions about a lost machine. No other flag does, not even --yes.
type resumeFlags struct {
	reviewedFile     string
	takeOver         bool
	decline, smaller []string
}

func (f *resumeFlags) defineResume(fl *pflag.FlagSet) {
	fl.StringVar(&f.reviewedFile, "resume", "", "accept the lost machine's settings in this `file`, which you have reviewed")
	fl.BoolVar(&f.takeOver, "take-over", false, "the old machine is gone for good; without this or its revocation, nothing is resumed")
	fl.StringArrayVar(&f.decline, "decline", nil, "do not resume this `item`: job:NAME, routes, copy:ADDRESS, key:NAME or all; also schedule:JOB; can be repeated")
	fl.StringArrayVar(&f.smaller, "accept-smaller", nil, "store the dump of this file `name` although it is smaller than the lost machine's last")
}

func (f resumeFlags) isAnswering() bool {
	return f.reviewedFile != "" || f.takeOver || len(f.decline)+len(f.smaller) > 0
}

// resumption is what one run knows of the lost machines.
type resumption struct {
	recalls  bool // this command looks for them
	asOf     time.Time
	deferred []func(context.Context) error // questions that wait until the settings were offered
	reviewed resume.Reviewed
	revoked  []ident.PublicKey // by this run
	resumed  []string          // the jobs that this run has written
	copies   []settings.Copy   // that are accepted, and wait for the first backup
}

func (s *session) lostBook() resume.Book { return resume.Book{Home: s.home, Vault: s.name} }

// readResumeFlags comes before anything is made. So a script cannot accept a file that the same run has written.
func (s *session) readResumeFlags() (err error) {
	if s.from.AsOf != "" && s.from.Address == "" { // a move from a copy reads the flag itself
		if s.asOf, err = typed.ParsePast(s.from.AsOf, s.Clock()); err != nil {
			return exit.Usagef("--as-of: %w", err)
		}
		s.from.AsOf = ""
	}
	if s.reviewedFile == "" {
		return nil
	}
	if s.reviewed, err = resume.ReadReviewed(cli.Absolute(s.reviewedFile)); err != nil {
		return exit.WithHint(err, exit.Usage, "name the file that an earlier holdfast setup has written for your review; nothing was made")
	}
	for address, file := range s.reviewed.KeyFiles {
		if file == "" && s.offsite.address == "" {
			file = s.offsite.keyFile
		}
		if file != "" {
			s.reviewed.KeyFiles[address] = typedPath(file)
		}
	}
	if s.offsite.address == "" {
		s.offsite.keyFile = ""
	}
	return nil
}

// recallStep asks the vault what the machines did that this one may have replaced.
func (s *session) recallStep(ctx context.Context, v *vault.Session) {
	record, damaged := s.lostBook().Load()
	isNew := s.start == startKit || s.phrase != "" && v.Replica.History.Height(v.Replica.Device()) == 0
	isFirst := len(record.Machines) == 0 && (isNew || s.takeOver || len(s.revoked) > 0)
	if !s.recalls || !isFirst && !record.Unread && damaged == nil && s.asOf.IsZero() {
		return
	}
	found, err := settings.Read(ctx, v.Catalog, s.asOf)
	if err != nil {
		s.failed(resumeStepName, "What the lost machine did is NOT known", err)
		_ = s.lostBook().Update(func(r *resume.Record) { r.Unread = true }) // the step has failed in any case
		return
	}
	found = s.likelyLost(slices.DeleteFunc(found, func(m settings.Machine) bool { return m.Device == v.Replica.Device() }))
	if len(found) == 0 && !resume.Any(s.home) {
		return
	}
	if err := s.lostBook().Remember(found); err != nil {
		s.failed(resumeStepName, "What the lost machine did is NOT noted", err)
	}
}

// likelyLost keeps the machines that have this one's name or paths, or that this run has revoked. If there is none, a
// recovered machine may have replaced any, and a further machine has replaced none.
func (s *session) likelyLost(all []settings.Machine) []settings.Machine {
	likely := slices.DeleteFunc(slices.Clone(all), func(m settings.Machine) bool {
		return m.Host != cli.Hostname() && !slices.Contains(s.revoked, m.Device) && !resume.BackedUp(m, s.sources.Paths)
	})
	isRecovered := s.wasReader || s.carried || len(s.store) > 0 || len(s.sources.Paths) == 0 || s.isAnswering() || !s.asOf.IsZero()
	if len(likely) == 0 && isRecovered {
		return all
	}
	return likely
}

// mayResume reports whether a person may yet accept settings that answer the questions about jobs and routes.
func (s *session) mayResume() bool {
	if !s.asks(s.start != startNew) {
		return false
	}
	pending, _ := s.lostBook().Pending() // recallStep mends the record
	return s.start == startKit || len(pending) > 0
}

// settingsHere leaves out what cannot be read, which resumes nothing.
func (s *session) settingsHere() settings.Settings {
	here, _ := settings.Collect(s.home, s.name, s.draft.File)
	return here
}

// resumeAndAsk offers the lost machine's settings, and then puts the questions that they have left open.
func (s *session) resumeAndAsk(ctx context.Context) error {
	err := s.resumeStep(ctx)
	if err == nil {
		err = s.findJobs()
	}
	for _, settle := range s.deferred {
		if err == nil {
			err = settle(ctx)
		}
	}
	if errors.Is(err, errNoAnswer) {
		return exit.WithHint(errors.New("a question was not answered"), exit.Usage, "run the same command again: it does only what is missing")
	}
	return err
}

// resumeStep takes over what the owner accepts.
//
// SPEC: No recovered command, path or address is run, opened or contacted before the owner has accepted it.
func (s *session) resumeStep(ctx context.Context) error {
	if err := s.acceptSmaller(); err != nil {
		return err
	}
	record, _ := s.lostBook().Load() // recallStep has reported that
	if len(record.Machines) > 0 {
		if err := s.lostBook().Update(func(r *resume.Record) { s.applyFlags(r); record = *r }); err != nil {
			return err
		}
	}
	s.warnOfUnknownItems(record)
	if s.reviewedFile != "" {
		return s.resumeReviewed(ctx, record)
	}
	for i, l := range record.Machines {
		if err := s.offerMachine(ctx, i, l); err != nil {
			return err
		}
	}
	return nil
}

// handOnStep has the first backups compared with the last ones of the machines that this one replaces in their vault.
// It leaves what a move or an earlier run has handed on.
func (s *session) handOnStep() {
	if earlier, _ := handover.Load(s.home.VaultDir(s.writtenVault())); len(earlier.Backups) > 0 { // a damaged record is replaced
		return
	}
	record, _ := s.lostBook().Load() // recallStep has reported that
	var replaced []settings.Machine
	for _, l := range record.Machines {
		if l.IsGone() || s.wasReader || len(s.store) > 0 {
			replaced = append(replaced, l.Machine)
		}
	}
	if err := s.lostBook().HandOn(replaced, s.now()); err != nil {
		s.failed(resumeStepName, "The first backups are NOT compared with the lost machine's", err)
	}
}

// nameLosses lists among what is still to do the folders whose first backup lacks the lost machine's files.
func (s *session) nameLosses(ctx context.Context) {
	if !s.saved || !resume.Any(s.home) {
		return
	}
	a := s.part()
	a.Vault = s.writtenVault()
	v, err := a.Open(ctx)
	if err != nil {
		return // each backup has warned of its own loss
	}
	defer v.Close()
	if _, err := v.Replica.Sync(ctx); err != nil {
		return
	}
	losses, _ := lossalarm.OfBackups(ctx, v)
	for _, c := range losses {
		s.todo(todoSuddenLoss, "Files are missing from the newest snapshot, which is the one that a recovery takes: "+c.Subject+". Next, "+c.Next)
	}
}

func (s *session) acceptSmaller() error {
	for _, name := range s.smaller {
		waited, err := s.lostBook().AcceptDump(name)
		if err != nil {
			return err
		}
		if !waited {
			s.Warn("--accept-smaller: no dump of the name %s waits for its database", name)
		}
	}
	return nil
}

// applyFlags notes what the flags say about the lost machines.
func (s *session) applyFlags(r *resume.Record) {
	if s.carried { // the move has noted all machines
		var all []settings.Machine
		for _, l := range r.Machines {
			all = append(all, l.Machine)
		}
		likely := s.likelyLost(all)
		r.Machines = slices.DeleteFunc(r.Machines, func(l resume.Lost) bool {
			return !slices.ContainsFunc(likely, func(m settings.Machine) bool { return m.Device == l.Device })
		})
	}
	for i := range r.Machines {
		l := &r.Machines[i]
		l.MoveTo(s.sources.Paths)
		l.Revoked = l.Revoked || slices.Contains(s.revoked, l.Device)
		l.Replaced = l.Replaced || s.takeOver && len(r.Machines) == 1
		for _, j := range s.jobsOfVault() {
			if id := resume.ScheduleID(j.Name); slices.Contains(s.decline, id) {
				l.Done = resume.Union(l.Done, []string{id})
			}
		}
		for _, item := range resume.ItemsOf(l.Settings) {
			isDeclined := slices.Contains(s.decline, item.ID) || slices.Contains(s.decline, declineAll)
			if isDeclined || item.ID == resume.Routes && s.noNotify {
				l.Done = resume.Union(l.Done, []string{item.ID})
			}
		}
	}
}

func (s *session) warnOfUnknownItems(r resume.Record) {
	for _, id := range s.decline {
		if id != declineAll && !slices.ContainsFunc(r.Machines, func(l resume.Lost) bool { return slices.Contains(l.Done, id) }) {
			s.Warn("--decline: no lost machine had the item %s", id)
		}
	}
}

// finish notes that an item is resumed or declined, whichever machines had it.
func (s *session) finish(id string) error {
	if !resume.Any(s.home) {
		return nil
	}
	return s.lostBook().Update(func(r *resume.Record) {
		for i := range r.Machines {
			r.Machines[i].Done = resume.Union(r.Machines[i].Done, []string{id})
		}
	})
}

// nameNotResumed ends the items that this machine now does, and lists the others among what is still to do.
func (s *session) nameNotResumed() {
	if record, _ := s.lostBook().Load(); len(record.Machines) == 0 {
		return
	}
	here := s.settingsHere()
	err := s.lostBook().Update(func(r *resume.Record) {
		for i := range r.Machines {
			l := &r.Machines[i]
			for _, item := range resume.ItemsOf(l.Settings) {
				if item.IsDoneBy(here, s.answeredKeys()...) {
					l.Done = resume.Union(l.Done, []string{item.ID})
				}
			}
			if open := l.Open(here); len(open) > 0 {
				s.todoResume(l, open)
			}
		}
	})
	if err != nil {
		s.failed(resumeStepName, "What is not resumed is NOT noted", err)
	}
}

// answeredKeys are the keys of a job for which a flag has replaced the lost machine's value.
func (s *session) answeredKeys() []string {
	if s.noSchedule || s.given("schedule") {
		return []string{"schedule"}
	}
	return nil
}

func (s *session) todoResume(l *resume.Lost, open []resume.Item) {
	again := func(flags ...string) string {
		if s.noSchedule {
			flags = append(flags, "--no-schedule")
		}
		return s.command(append([]string{"setup"}, flags...)...)
	}
	s.todo(todoNotResumed, "NOT resumed from "+l.Name()+": "+resume.Titles(open)+". To be asked about each, run the first command at a terminal. "+
		"To do without them, run the second:", again(), again("--decline", declineAll))
	if _, err := setup.Stat(l.File); err != nil {
		if l.File, err = s.lostBook().WriteReview(l.Host, open); err != nil {
			s.Warn("the file for a review cannot be written: %v", err)
			return
		}
	}
	s.todo("review", "A script resumes them from a file. Review it and fill it in first:", again("--take-over", "--resume", shell.Quote(l.File)))
}

// groupAsBefore splits a new job into one for each of the lost machine's jobs that had some of its paths, and one for the rest.
// Each can then be resumed on its own. All paths were typed by the owner.
func (s *session) groupAsBefore(j jobs.NewJob) (all []jobs.NewJob) {
	record, _ := s.lostBook().Load()
	isTaken := func(name string) bool {
		return s.nameTaken(name) || slices.ContainsFunc(all, func(other jobs.NewJob) bool { return other.Name == name })
	}
	for _, l := range record.Machines {
		for _, old := range namesakesFirst(l.Jobs, j.Name) {
			isOld := func(path string) bool { return slices.Contains(old.Paths(), path) }
			part := j
			if part.Paths = slices.DeleteFunc(slices.Clone(j.Paths), func(path string) bool { return !isOld(path) }); len(part.Paths) > 0 {
				part.Name, j.Paths = freeName(old.Name, isTaken), slices.DeleteFunc(slices.Clone(j.Paths), isOld)
				all = append(all, part)
			}
		}
	}
	if len(j.Paths) > 0 {
		j.Name = setup.NameAfter(j.Paths[0], isTaken)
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
		return setup.NameAfter(wanted, isTaken)
	}
	return wanted
}
