package setupcmd

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/pflag"

	"holdfast/app/move"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/lossalarm"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
)

// This file holds how setup finds what a lost machine did, and names what is left of it.

const (
	resumeStepName = "resume"
	todoNotResumed = move.TodoNotResumed
	todoNoJob      = "no_job"
	todoSuddenLoss = "sudden_loss"
)

// defineResume adds the flags that answer the questions about a lost machine.
func defineResume(fl *pflag.FlagSet, r *setup.Request) {
	fl.StringVar(&r.ReviewedFile, "resume", "", "accept the lost machine's settings in this `file`, which you have reviewed")
	fl.BoolVar(&r.TakeOver, "take-over", false, "the old machine is gone for good; without this or its revocation, nothing is resumed")
	fl.StringArrayVar(&r.Decline, "decline", nil, "do not resume this `item`: job:NAME, rules, routes, copy:ADDRESS, key:NAME or all; also schedule:JOB; can be repeated")
	fl.StringArrayVar(&r.Smaller, "accept-smaller", nil, "store the dump of this file `name` although it is smaller than the lost machine's last")
}

// resumer is the dialogue about the lost machines in one run of setup. Its rules are in setup.Successor.
type resumer struct {
	session  *session
	plan     *setup.Plan                   // the session's
	deferred []func(context.Context) error // questions that wait until the settings were offered
	reviewed resume.Reviewed
	copies   []settings.Copy // that are accepted, and wait for the first backup
}

// readResumeFlags comes before anything is made. So a script cannot accept a file that the same run has written.
func (s *resumer) readResumeFlags() (err error) {
	if s.session.from.AsOf != "" && s.session.from.Address == "" { // a move from a copy reads the flag itself
		if s.plan.AsOf, err = typed.ParsePast(s.session.from.AsOf, s.session.Clock()); err != nil {
			return exit.BadValue("as-of", err)
		}
		s.session.from.AsOf = ""
	}
	if s.plan.ReviewedFile == "" {
		return nil
	}
	if s.reviewed, err = resume.ReadReviewed(cli.Absolute(s.plan.ReviewedFile)); err != nil {
		return exit.WithRemedy(err, exit.Usage, remedy.Stepf("name the file that an earlier %v has written for your review; nothing was made", remedy.Command{"setup"}))
	}
	for address, file := range s.reviewed.KeyFiles {
		if file == "" && s.session.offsite.address == "" {
			file = s.session.offsite.keyFile
		}
		if file != "" {
			s.reviewed.KeyFiles[address] = typedPath(file)
		}
	}
	if s.session.offsite.address == "" {
		s.session.offsite.keyFile = ""
	}
	return nil
}

// mayResume reports whether a person may yet accept settings that answer the questions about jobs and routes.
func (s *resumer) mayResume() bool {
	if !s.session.asks(s.plan.Start != setup.StartNew) {
		return false
	}
	pending, _ := s.plan.Successor().Book().Pending() // setup.Run.Recall mends the record
	return s.plan.Start == setup.StartKit || len(pending) > 0
}

// resumeAndAsk offers the lost machine's settings, and then puts the questions that they have left open.
func (s *resumer) resumeAndAsk(ctx context.Context) error {
	err := s.resumeStep(ctx)
	if err == nil {
		err = s.plan.FindJobs()
	}
	for _, settle := range s.deferred {
		if err == nil {
			err = settle(ctx)
		}
	}
	if err == nil {
		err = s.offerRules(ctx)
	}
	if errors.Is(err, errNoAnswer) {
		return exit.WithHint(errors.New("a question was not answered"), exit.Usage, "run the same command again: it does only what is missing")
	}
	return err
}

// resumeStep takes over what the owner accepts.
//
// SPEC: No recovered command, path or address is run, opened or contacted before the owner has accepted it.
func (s *resumer) resumeStep(ctx context.Context) error {
	if err := s.acceptSmaller(); err != nil {
		return err
	}
	record, _ := s.plan.Successor().Book().Load() // setup.Run.Recall has reported that
	if len(record.Machines) > 0 {
		if err := s.plan.Successor().Book().Update(func(r *resume.Record) { s.plan.Successor().ApplyFlags(r); record = *r }); err != nil {
			return err
		}
	}
	s.warnOfUnknownItems(record)
	if s.plan.ReviewedFile != "" {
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
func (s *resumer) handOnStep() {
	if err := s.plan.Successor().HandOn(s.session.writtenVault()); err != nil {
		s.session.failed(resumeStepName, "The first backups are NOT compared with the lost machine's", err)
	}
}

// nameLosses lists among what is still to do the folders whose first backup lacks the lost machine's files.
func (s *resumer) nameLosses(ctx context.Context) {
	if !resume.Any(s.plan.Home) {
		return
	}
	a := s.session.part()
	a.Vault = s.session.writtenVault()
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
		s.session.todo(todoSuddenLoss, "Files are missing from the newest snapshot, which is the one that a recovery takes: "+c.Subject+". Next, "+s.session.Sprintf("%v", c.Plan()))
	}
}

func (s *resumer) acceptSmaller() error {
	for _, name := range s.plan.Smaller {
		waited, err := s.plan.Successor().Book().AcceptDump(name)
		if err != nil {
			return err
		}
		if !waited {
			s.session.Warn("--accept-smaller: no dump of the name %s waits for its database", name)
		}
	}
	return nil
}

func (s *resumer) warnOfUnknownItems(r resume.Record) {
	for _, id := range s.plan.Decline {
		if id != setup.DeclineAll && id != setup.DeclineRules && !slices.ContainsFunc(r.Machines, func(l resume.Lost) bool { return slices.Contains(l.Done, id) }) {
			s.session.Warn("--decline: no lost machine had the item %s", id)
		}
	}
}

// nameNotResumed ends the items that this machine now does, and lists the others among what is still to do.
func (s *resumer) nameNotResumed() {
	if record, _ := s.plan.Successor().Book().Load(); len(record.Machines) == 0 {
		return
	}
	here := s.plan.Successor().SettingsHere()
	err := s.plan.Successor().Book().Update(func(r *resume.Record) {
		for i := range r.Machines {
			l := &r.Machines[i]
			for _, item := range resume.ItemsOf(l.Settings) {
				if item.IsDoneBy(here, s.plan.Successor().AnsweredKeys()...) {
					l.Done = resume.Union(l.Done, []string{item.ID})
				}
			}
			if open := l.Open(here); len(open) > 0 {
				s.todoResume(l, open)
			}
		}
	})
	if err != nil {
		s.session.failed(resumeStepName, "What is not resumed is NOT noted", err)
	}
}

func (s *resumer) todoResume(l *resume.Lost, open []resume.Item) {
	again := func(flags ...string) string {
		if s.plan.Enrolling { // its rights are not final
			return s.session.setupWithKit(flags...)
		}
		if s.plan.NoSchedule {
			flags = append(flags, "--no-schedule")
		}
		return s.session.command(append([]string{"setup"}, flags...)...)
	}
	s.session.todo(todoNotResumed, "NOT resumed from "+l.Name()+": "+resume.Titles(open)+". To be asked about each, run the first command at a terminal. "+
		"To do without them, run the second:", again(), again("--decline", setup.DeclineAll))
	if _, err := setup.Stat(l.File); err != nil {
		if l.File, err = s.plan.Successor().Book().WriteReview(l.Host, open); err != nil {
			s.session.Warn("the file for a review cannot be written: %v", err)
			return
		}
	}
	s.session.todo("review", "A script resumes them from a file. Review it and fill it in first:", again("--take-over", "--resume", shell.Quote(l.File)))
}
