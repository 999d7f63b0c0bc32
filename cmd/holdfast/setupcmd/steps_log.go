package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/gateway"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault/jobs"
)

// This file holds the steps that turn a database's log on, and say what has come of it.

const logStep = "log"

// AsTimer runs try without this shell's own variables.
func (s commands) AsTimer(try func() error) error { return unattended.AsTimer(try) }

// Gateway returns what a command about buckets has.
func (s commands) Gateway() (gateway.Config, error) { return gateways.Config(s.session.part()) }

// HasGatewayService looks in all schedulers.
func (s commands) HasGatewayService(ctx context.Context) bool {
	return len(unattended.SchedulersWith(ctx, gateway.ServiceOf(s.plan.Home, s.plan.Name, gateway.S3Door, s.session.timers.User))) > 0
}

// InstallGateway is holdfast s3 service install.
func (s commands) InstallGateway(ctx context.Context, listen string) error {
	return s.session.work.InstallGateway(ctx, s.session.part(), listen, s.session.namedConfig(), s.session.timers)
}

// startLogs returns the vault's jobs. Those with a log come first, since their services begin a base at once.
func (s *installer) startLogs(ctx context.Context) ([]jobs.Job, error) {
	for _, l := range s.plan.Logs {
		if l.Wanted && s.session.moving != nil {
			l.Refusal = errors.New("the move to the new vault had not ended yet")
		}
	}
	if err := s.session.applying().StartLogs(ctx); err != nil {
		return nil, err
	}
	all, err := s.plan.OwnJobs()
	withLog := slices.DeleteFunc(slices.Clone(all), func(j jobs.Job) bool { return !j.HasLog() })
	return append(withLog, slices.DeleteFunc(all, jobs.Job.HasLog)...), err
}

// reportLogs follows the first backups, which return only when a base is named.
func (s *installer) reportLogs(ctx context.Context) {
	for _, l := range s.plan.Logs {
		verdict := "Every second of " + l.Server.Title() + " is NOT kept"
		switch {
		case l.Wanted && l.Refusal != nil:
			s.session.step(logStep, stateFailed, "%s: %s.", verdict, whyNoLog(l))
			s.session.broken = append(s.session.broken, logStep)
			next, lines := cureOf(l)
			s.session.todo("fix_"+logStep, verdict+". "+cmp.Or(next, "The cause is named above."), lines...)
		case l.Job != "":
			s.reportKept(ctx, l, verdict)
		default:
			s.reportDumpOnly(l)
		}
	}
}

func (s *installer) reportKept(ctx context.Context, l *setup.Log, failure string) {
	database, status := s.plan.LogState(l)
	st := statePresent
	if l.Wanted {
		st = stateDone
	}
	switch {
	case status == nil:
		s.session.failed(logStep, failure, errors.New("its service does not run"), s.continuousCommand())
	case status.Standby:
		s.session.step(logStep, st, "%s is a standby. Every second of it is kept once it is promoted.", l.Server.Title())
	case status.Error != "" || status.Since.IsZero():
		s.session.failed(logStep, failure, errors.New(cmp.Or(status.Error, "its log has no base yet")), s.continuousCommand())
	default:
		restore := remedy.Command{"restore"}
		if !s.plan.LastingRights().CanRead() { // this machine may not read
			restore = remedy.Command{"recover", "--phrase-file", "KIT"}
		}
		text := fmt.Sprintf("Every second of %s since %s can be restored. Job %s makes the bases, and a service sends the log. To restore:",
			l.Server.Title(), typed.FormatTime(status.Since), l.Job)
		s.endLogStep(st, text, restore.With("--database", database, "--at", "TIME", "--target", "DIR").String())
		if _, isGatewayHere := gateway.Running(ctx, s.plan.Home, s.plan.Name); isGatewayHere && s.plan.LacksPing(l) {
			s.session.todo("log_ping", "This machine cannot report its own death. Have an outside monitor expect a call each minute, and give its ping URL:",
				s.continuousCommand()+" --log-ping URL")
		}
	}
}

// reportDumpOnly says nothing about a server without a dump, which has a step of its own.
func (s *installer) reportDumpOnly(l *setup.Log) {
	if _, isDumped := l.Server.In(s.plan.JobsOfVault()); !isDumped {
		return
	}
	if l.Refusal == nil {
		s.endLogStep(stateSkipped, s.lossText(l)+" To keep every second of "+l.Server.Title()+", run:", s.continuousCommand())
		return
	}
	next, lines := cureOf(l)
	s.endLogStep(stateSkipped, fmt.Sprintf("%s Setup cannot keep every second of %s: %s. %s", s.lossText(l), l.Server.Title(), whyNoLog(l), next), lines...)
}

// endLogStep prints commands or settings below a text. The JSON message has them too.
func (s *installer) endLogStep(st state, text string, lines ...string) {
	s.session.Record(stepMessage{Step: logStep, State: st, Message: strings.Join(append([]string{text}, lines...), "\n")})
	s.session.say("%s", text)
	s.showLines(lines)
}
