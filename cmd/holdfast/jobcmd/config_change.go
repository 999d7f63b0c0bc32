package jobcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/jobrun"
	"holdfast/app/messages"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
	"holdfast/internal/typed"
	"holdfast/snapshot/ignorefile"
	"holdfast/vault/jobs"
)

// jobChange is one run of config change.
type jobChange struct {
	setup.Change
	work         Work
	a            *cli.App
	keep         []string
	noIgnoreFile bool
	noLog        bool
	timers       unattended.Flags // for a job that has no timer yet
	book         jobs.Book
}

func (w Work) configChange(a *cli.App) *cobra.Command {
	ch := jobChange{work: w, a: a}
	c := &cobra.Command{
		Use: "change JOB", Short: "change a job's folders, exclusions, schedule, keep rules or alarm route", Args: cli.Exactly(1),
		Long: "Checks the changed job, and keeps the rest of the file with its comments. A new schedule also changes\n" +
			"the job's timer, or installs one. A new route must accept a test message, and is announced on the old\n" +
			"one. It is that of the whole file, unless the job has its own. An empty value clears a route's key.",
		Example: "  holdfast config change shop --add-path /srv/photos --schedule 'daily 22:00'\n" +
			"  holdfast config change shop --keep daily=14 --keep weekly= --mail ben@example.org",
		RunE: func(c *cobra.Command, args []string) error {
			f, err := FindJobs(c)
			if err = cmp.Or(err, ch.read(c), ch.timers.Choose(c.Context())); err != nil {
				return err
			}
			ch.book = f.Book
			if ch.noLog {
				return ch.turnOffLog(c, f.Config, args[0])
			}
			return ch.run(c.Context(), f.Config, args[0])
		},
	}
	fl := c.Flags()
	fl.StringArrayVar(&ch.Add, "add-path", nil, "also back up this `path`; can be repeated")
	fl.StringArrayVar(&ch.Remove, "remove-path", nil, "no longer back up this `path`; can be repeated")
	fl.StringArrayVar(&ch.Exclude, "add-exclude", nil, "leave out this `pattern`, as backup --exclude does; can be repeated")
	fl.StringArrayVar(&ch.Include, "remove-exclude", nil, "no longer leave out this `pattern`; can be repeated")
	fl.String("ignore-file", "", "in each folder, leave out what the file of this `name` lists, by git's rules")
	fl.BoolVar(&ch.noIgnoreFile, "no-ignore-file", false, "no longer apply ignore files")
	fl.StringArrayVar(&ch.WithoutDump, "without-dump", nil, "accept that the database at this `path` has no dump, and may be torn; can be repeated")
	fl.Bool(setup.SmallChunksKey, false, "send only what has changed in SQLite files and SQL dumps; =false turns it off")
	fl.BoolVar(&ch.noLog, "no-continuous", false, "stop keeping every second of the job's database, and tell all routes; its dumps go on")
	fl.StringVar(&ch.Schedule, "schedule", "", "the job's `times`, such as 'mon-fri 22:00'")
	fl.StringArrayVar(&ch.keep, "keep", nil, "set a keep `rule`, such as daily=7 or hold=true; daily= removes it; can be repeated, or list rules with commas")
	fl.String("mail", "", "mail `addresses` for alarms, with commas between them")
	fl.String("webhook", "", "`URL` of a chat service's webhook; - reads it from standard input")
	fl.String("smtp", "", "mail server as `HOST:PORT`")
	fl.String("smtp-user", "", "user `name` for the mail server")
	fl.String("smtp-password-file", "", "`file` with the password for the mail server")
	cli.LetClear(fl, "mail", "webhook")
	ch.timers.AddForService(c.Flags(), unattended.Schedulers+", for a job without a timer")
	return c
}

// Change changes a job of a file, as holdfast config change does. Timers says where a job without a timer gets one.
func (w Work) Change(ctx context.Context, a *cli.App, j jobs.Job, change setup.Change, timers unattended.Flags) error {
	f, err := unattended.FindJobs(j.File)
	if err != nil {
		return err
	}
	ch := jobChange{Change: change, work: w, a: a, timers: timers, book: f.Book}
	if err := ch.timers.Choose(ctx); err != nil {
		return err
	}
	return a.Advised(ctx, "config change", ch.run(ctx, f.Config, j.Name))
}

func (ch *jobChange) read(c *cobra.Command) error {
	given := func(flag string, plain func(string) string) *string {
		if !c.Flags().Changed(flag) {
			return nil
		}
		return new(plain(c.Flag(flag).Value.String()))
	}
	ch.Mail = given("mail", func(list string) string { return strings.Join(typed.Names(list), ",") })
	ch.Webhook, ch.SMTP, ch.SMTPUser = given("webhook", typed.Trim), given("smtp", typed.Trim), given("smtp-user", typed.Trim)
	ch.PasswordFile, ch.Keep, ch.timers.Wait = given("smtp-password-file", cli.Absolute), map[string]string{}, unattended.NetworkWait
	if value := given(setup.SmallChunksKey, typed.Trim); value != nil {
		ch.SmallChunks = *value
	}
	if ch.Webhook != nil && *ch.Webhook == "-" {
		text, err := typed.Read(ch.a.In, cli.MaxTyped)
		if *ch.Webhook = typed.Trim(typed.Text(text)); err != nil || *ch.Webhook == "" {
			return exit.BadValue("webhook", cmp.Or(err, cli.ErrEmptyValue))
		}
	}
	for _, paths := range [][]string{ch.Add, ch.Remove, ch.WithoutDump} {
		for i := range paths {
			paths[i] = cli.Absolute(paths[i])
		}
	}
	var err error
	if ch.Exclude, err = setup.Exclusions(ch.Exclude); err != nil {
		return exit.BadValue("add-exclude", err)
	}
	if err := ch.readIgnoreFile(given("ignore-file", typed.Trim)); err != nil {
		return err
	}
	for _, text := range splitRules(ch.keep) {
		rule, value, ok := strings.Cut(text, "=")
		if !ok {
			return exit.BadValuef("keep", "%q is not a rule with its value, such as daily=7", text)
		}
		ch.Keep[typed.Plain(rule)] = typed.Plain(value)
	}
	return nil
}

// readIgnoreFile takes the value of --ignore-file, which is nil without that flag.
func (ch *jobChange) readIgnoreFile(name *string) error {
	switch {
	case ch.noIgnoreFile && name != nil:
		return exit.Usagef("--ignore-file and --no-ignore-file exclude each other")
	case ch.noIgnoreFile:
		ch.IgnoreFile = new("")
	case name != nil:
		if err := ignorefile.CheckName(*name); err != nil {
			return exit.BadValue("ignore-file", err)
		}
		ch.IgnoreFile = name
	}
	return nil
}

// splitRules takes lists of rules apart, such as daily=7,weekly=4. A comma within a value stays, as in group-by=host,tags.
func splitRules(lists []string) (rules []string) {
	for _, list := range lists {
		for i, part := range strings.Split(list, ",") {
			if i == 0 || strings.Contains(part, "=") {
				rules = append(rules, part)
			} else {
				rules[len(rules)-1] += "," + part
			}
		}
	}
	return rules
}

// drafts returns the file and its job, as they are now and with the change.
func (ch *jobChange) drafts(file, name string) (d [2]jobs.Draft, j [2]jobs.Job, _ error) {
	found, err := jobrun.Load(file, []string{name})
	h, noHome := cli.Home()
	if err = cmp.Or(err, noHome); err != nil {
		return d, j, err
	}
	if d[0], err = jobs.OpenDraft(file); err == nil {
		d[1], j[1], err = ch.Apply(d[0], name, h)
	}
	if j[0] = found[0]; errors.Is(err, setup.ErrLogin) {
		return d, j, exit.WithHint(exit.AboutInput(err, "smtp-password-file"), exit.Usage, "add --smtp-password-file FILE")
	}
	return d, j, exit.AboutInput(unchanged(err))
}

func unchanged(err error) error {
	if err == nil {
		return nil
	}
	return exit.WithHint(errors.New(jobs.Redact(err.Error())), exit.Config, "the job is unchanged; correct that and try again")
}

func (ch *jobChange) run(ctx context.Context, file, name string) error {
	_, j, err := ch.drafts(file, name)
	if err != nil {
		return err
	}
	if err := ch.work.checkJob(ctx, ch.a, ch.book, j[1]); err != nil {
		return exit.AboutInput(unchanged(err))
	}
	ch.warnOfIdleExclusions(j[1])
	m := messages.ConfigChange{Job: name, File: file, Excluded: []string{}, Untold: []string{}}
	for _, pattern := range j[1].Written("exclude") {
		if !slices.Contains(j[0].Written("exclude"), pattern) && !slices.Contains(ch.Exclude, pattern) {
			m.Excluded = append(m.Excluded, pattern)
		}
	}
	if len(ch.Keep) > 0 && j[1].Keeps() {
		expiring, oldest, err := ch.work.previewExpiry(ctx, ch.a, j[1])
		if err != nil {
			return fmt.Errorf("the job is unchanged, because its new rules could not be tried: %w", err)
		}
		m.Expiring, m.Oldest = expiring, cli.TimeIfSet(oldest)
	}
	if m.DryRun = ch.timers.Dry; !m.DryRun && !reflect.DeepEqual(j[0].Notify(), j[1].Notify()) {
		if m.Untold, err = ch.switchRoutes(ctx, j[0], j[1]); err != nil {
			return exit.AboutInput(unchanged(err))
		}
	}
	if ch.Schedule != "" {
		m.Due = cli.TimeIfSet(j[1].Schedule.Next(time.Now()))
	}
	if !m.DryRun {
		if err := ch.save(ctx, file, name); err != nil {
			return err
		}
		if err := dismissServers(ch.a, ch.book, j[1]); err != nil {
			ch.a.Warn("job %s keeps its notes on database servers until its next run: %v", name, err)
		}
	}
	ch.print(m)
	return nil
}

// warnOfIdleExclusions names the flags that leave out files, if the job has none.
func (ch *jobChange) warnOfIdleExclusions(j jobs.Job) {
	if j.Value("command") == "" {
		return
	}
	if len(ch.Exclude) > 0 {
		ch.a.WarnNoEffect("add-exclude", storesStream(j))
	}
	if ch.IgnoreFile != nil && *ch.IgnoreFile != "" {
		ch.a.WarnNoEffect("ignore-file", storesStream(j))
	}
}

func storesStream(j jobs.Job) string { return "job " + j.Name + " stores a command's output as it is" }

// switchRoutes tests the new routes, and then tells the old ones. One of these may be dead, and the reason for the change.
//
// SPEC: A new route must accept a test message, and the change is announced on the old one before it is saved.
func (ch *jobChange) switchRoutes(ctx context.Context, old, next jobs.Job) (untold []string, _ error) {
	vault, routes := jobSetup(next).Vault, unattended.RoutesOf(jobSetup(next))
	if len(routes) == 0 {
		return nil, errors.New("no route would be left for the job's alarms")
	}
	if err := unattended.SendTest(ctx, ch.a, routes, unattended.TestMessage(vault, next.Name)); err != nil {
		return nil, fmt.Errorf("the test message failed: %w", err)
	}
	untold = []string{}
	for _, r := range unattended.RoutesOf(jobSetup(old)) {
		if err := r.Send(ctx, unattended.RouteChange(vault, next.Name, routes)); err != nil {
			ch.a.WarnAs(messages.WarnNotSent, "the earlier route was not told of the change: %v", err)
			untold = append(untold, r.Label)
		}
	}
	return untold, nil
}

// save reads the file again, since an editor may have changed it during the tests. The file and the timer change together.
func (ch *jobChange) save(ctx context.Context, file, name string) error {
	d, j, err := ch.drafts(file, name)
	if err != nil {
		return err
	}
	if err = d[1].Save(); err != nil || ch.Schedule == "" {
		return unchanged(err)
	}
	if err := ch.retime(ctx, j[1]); err != nil {
		if stays := d[0].Save(); stays != nil {
			return exit.WithRemedy(errors.Join(err, stays), exit.Failed,
				remedy.Stepf("the file has the new schedule; fix the cause, then: %v", remedy.Command{"schedule", "install", name}))
		}
		return unchanged(err)
	}
	return nil
}

// retime keeps the scheduler, the flags and the variables of an installed timer.
func (ch *jobChange) retime(ctx context.Context, j jobs.Job) error {
	f := ch.timers
	if s, _ := ch.book.State(j.Name, time.Now()); s.Scheduler != "" {
		if f.Scheduler = timer.Scheduler(s.Scheduler); f.Scheduler.Scoped() {
			f.User = s.User
		}
	}
	t, err := unattended.Named(JobUnit(j.Name, homeSuffix()), f.User)
	if err != nil {
		return err
	}
	if !f.Scheduler.Valid() || !f.Scheduler.Has(ctx, t) {
		return InstallJobs(ctx, ch.a, ch.book, []jobs.Job{j}, f)
	}
	if err := f.Retime(ctx, jobTimer(j, f)); err != nil {
		return err
	}
	return recordTimer(ctx, ch.a, ch.book, j, f)
}

func (ch *jobChange) print(m messages.ConfigChange) {
	for _, dir := range m.Excluded {
		ch.a.Say("the backups leave out holdfast's own %s", cli.FileName(dir))
	}
	if m.Oldest != nil {
		ch.a.Annotatef("the new rules let %s expire; the oldest that they keep is from %s\n",
			prose.Plural(m.Expiring, "snapshot"), typed.FormatTime(time.Time(*m.Oldest)))
	}
	ch.a.Report(m, func() {
		if m.DryRun {
			ch.a.Printf("job %s would be valid with this change\n", m.Job)
			unattended.SayDry(ch.a)
		} else {
			ch.a.Printf("job %s is changed in %s\n", m.Job, cli.FileName(m.File))
		}
	})
}
