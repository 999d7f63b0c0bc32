package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"holdfast/app/backup/servers"
	"holdfast/app/logsetup"
	"holdfast/app/messages"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/jobs"
)

// This file holds the flags and the question by which every second of a database is kept.

const (
	continuousFlag = "continuous"
	logKeyFlag     = "log-key-file"
)

func defineLogs(fl *pflag.FlagSet, r *setup.Request) {
	fl.BoolVar(&r.Continuous, continuousFlag, false, "keep every second of PostgreSQL, MySQL or MariaDB; --yes alone does not")
	fl.StringVar(&r.LogKeyFile, logKeyFlag, "", "as --continuous, through another machine's gateway: the `file` from holdfast s3 key add NAME --for-log")
	fl.StringVar(&r.LogPing, "log-ping", "", "with --continuous: a monitor's `URL`, which is called each minute while the log is kept")
}

func (s *session) checkLogFlags() error {
	s.plan.LogKeyFile = cli.Absolute(s.plan.LogKeyFile)
	if s.plan.LogPing != "" {
		if err := notify.CheckURL(s.plan.LogPing); err != nil {
			return exit.BadValue("log-ping", err)
		}
	}
	switch {
	case !s.plan.WantsLogs():
	case s.plan.NoSchedule:
		return exit.Usagef("--no-schedule excludes --continuous, which needs a service")
	case s.plan.NoDumps:
		return exit.Usagef("--no-dumps excludes --continuous, which needs a dump")
	}
	return nil
}

func (s *installer) findLogs(ctx context.Context) {
	s.plan.FindLogs(ctx, func() []servers.Server { return serversWithoutJob(nil, nil) })
}

// assessLogs asks the servers and the vault, if a flag, a person or a preview needs their answers.
func (s *installer) assessLogs(ctx context.Context) error {
	isPreviewed := s.session.timers.Dry && !s.plan.NoDumps
	mayOffer := isPreviewed || s.session.asks(!s.plan.NoSchedule)
	logs := slices.DeleteFunc(slices.Clone(s.plan.Logs), func(l *setup.Log) bool {
		isOffered := mayOffer && l.Job == ""
		return !l.Wanted && !isOffered
	})
	if len(logs) == 0 {
		return nil
	}
	site := s.plan.PlannedLogSite(s.session.longPast())
	canOpen := s.plan.Start == setup.StartExisting || s.plan.ID.Defined()
	var unknown error
	if canOpen && s.session.moving == nil {
		site, unknown = s.session.applying().LogSite(ctx)
	}
	for _, l := range logs {
		l.Refusal = unknown
		if unknown == nil {
			s.session.applying().AssessLog(ctx, l, site)
		}
	}
	s.logSite = site
	return ctx.Err()
}

// settleLogs ends a run whose flag asks for logs of which none can be kept.
func (s *installer) settleLogs(ctx context.Context) error {
	s.findLogs(ctx)
	if err := s.chooseKeyedLog(); err != nil {
		return err
	}
	if s.plan.WantsLogs() && len(s.plan.Logs) == 0 {
		return exit.WithRemedy(errors.New("--continuous: no PostgreSQL, MySQL or MariaDB is running in the folders that are backed up"), exit.Usage,
			remedy.Stepf("start the server, and name its data folder: %v", remedy.Command{"setup", "PATH", "--continuous"}))
	}
	if err := s.assessLogs(ctx); err != nil {
		return err
	}
	isPossible := func(l *setup.Log) bool { return l.Refusal == nil }
	if s.plan.WantsLogs() && !slices.ContainsFunc(s.plan.Logs, isPossible) {
		return s.declineLogs()
	}
	for _, l := range s.plan.Logs {
		if err := s.offerLog(ctx, l); err != nil {
			return err
		}
	}
	return nil
}

// chooseKeyedLog leaves one log wanted if there is a key, which opens one bucket. One without a job comes first.
func (s *installer) chooseKeyedLog() error {
	if s.plan.LogKeyFile == "" || len(s.plan.Logs) < 2 {
		return nil
	}
	open := slices.DeleteFunc(slices.Clone(s.plan.Logs), func(l *setup.Log) bool { return l.Job != "" })
	if len(open) != 1 {
		return exit.WithRemedy(fmt.Errorf("--log-key-file is for one server, and %d are running", len(s.plan.Logs)), exit.Usage,
			remedy.Stepf("name the data folder of one: %v", remedy.Command{"setup", "PATH", "--log-key-file", "FILE"}))
	}
	s.plan.Logs = open
	return nil
}

// declineLogs prints settings and commands on lines of their own, which a hint does not have.
func (s *installer) declineLogs() error {
	var verdicts []string
	var steps []remedy.Remedy
	for _, l := range s.plan.Logs {
		verdicts = append(verdicts, "setup cannot keep every second of "+l.Server.Title()+": "+whyNoLog(l))
		next, lines := cureOf(l)
		switch {
		case next == "":
		case s.session.JSON, s.session.Quiet:
			steps = append(steps, remedy.Stepf("%s", cureInLine(l)))
		default:
			s.session.say("\nEvery second of %s cannot be kept yet. %s", l.Server.Title(), next)
			s.showLines(lines)
		}
	}
	steps = append(steps, remedy.Stepf("the server is not changed; without --continuous, setup only stores a dump"))
	return exit.WithRemedy(errors.New(strings.Join(verdicts, "; ")), exit.Config, steps...)
}

func (s *installer) showLines(lines []string) {
	for _, line := range lines {
		s.session.line("  %s", line)
	}
}

func cureInLine(l *setup.Log) string {
	next, lines := cureOf(l)
	return strings.TrimSpace(next + " " + strings.Join(lines, "; "))
}

func whyNoLog(l *setup.Log) string {
	return prose.Cut(prose.OneLine(jobs.Redact(l.Refusal.Error())), 1000)
}

func cureOf(l *setup.Log) (next string, lines []string) {
	if r, isRefusal := errors.AsType[*logsetup.Refusal](l.Refusal); isRefusal {
		return r.Next, r.Lines
	}
	return "", nil
}

// offerLog says what a log costs and changes, and asks a person. A log that is refused is named at the end.
func (s *installer) offerLog(ctx context.Context, l *setup.Log) (err error) {
	asks := s.session.asks(!l.Wanted && !s.plan.NoSchedule)
	isNew := l.Refusal == nil && l.Job == ""
	if isShown := l.Wanted || asks; !isNew || !isShown {
		return nil
	}
	if asks {
		s.session.say("\nKeep every second of %s? %s", l.Server.Title(), s.lossText(l))
	} else {
		s.session.say("\nSetup will keep every second of %s.", l.Server.Title())
	}
	s.session.say("This takes about %s%s. %s", prose.FormatSize(l.Space), prose.Mark(!s.plan.OnStore(), ", and holders see when you are busy"), l.Facts.Change())
	if s.logSite.Endpoint == "" && !l.HasKey() {
		s.session.say("It installs the S3 gateway on loopback, which is then the vault's only gateway.%s", prose.Mark(s.plan.OnStore(), " The store's disks no longer sleep."))
	}
	if s.plan.OnStore() {
		s.session.say("On your own disks, root can wipe the store. Only a locked off-site copy resists that, and it is up to an hour behind.")
	}
	for _, note := range l.Facts.Notes {
		s.session.say("%s", note)
	}
	if asks {
		l.Wanted, err = s.session.confirm(ctx, "Keep every second?")
	}
	if err != nil || !l.Wanted {
		return err
	}
	return s.askPing(ctx, l)
}

// askPing asks on a lone machine.
func (s *installer) askPing(ctx context.Context, l *setup.Log) error {
	if !s.session.asks(s.plan.OnStore() && s.plan.LacksPing(l)) {
		return nil
	}
	s.session.say("This machine cannot report its own death. An outside monitor can, if it is called each minute.")
	return s.session.ask(ctx, "The monitor's ping URL, or Enter for none", &s.plan.LogPing, func(text string) error {
		if text == "" {
			return nil
		}
		return notify.CheckURL(text)
	})
}

// hoursOf rounds up.
func hoursOf(gap time.Duration) int { return int((gap + time.Hour - 1) / time.Hour) }

func (s *installer) lossText(l *setup.Log) string {
	gap := s.plan.DumpGap(l.Server)
	if gap == 0 {
		return "A dump loses all changes since you last ran it."
	}
	return "A dump can lose " + prose.Plural(hoursOf(gap), "hour") + "."
}

func (s *installer) continuousCommand() string { return s.plan.SetupAgain("--" + continuousFlag) }

// logJSON returns nil unless setup has assessed the log of a server.
func (s *installer) logJSON(server servers.Server) *messages.LogOffer {
	for _, l := range s.plan.Logs {
		isAssessed := l.Space > 0 || l.Refusal != nil
		if l.Server.Dir != server.Dir || !isAssessed {
			continue
		}
		m := &messages.LogOffer{Server: l.Server.Title(), Bytes: l.Space, KeepMiB: l.Facts.KeepMiB, Notes: l.Facts.Notes, Gateway: s.logSite.Endpoint == "" && !l.HasKey()}
		if l.Refusal != nil {
			m.Refusal = strings.TrimSpace(whyNoLog(l) + ". " + cureInLine(l))
		}
		return m
	}
	return nil
}
