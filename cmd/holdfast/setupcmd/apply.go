package setupcmd

import (
	"context"
	"errors"
	"strings"

	"holdfast/app/backup/servers"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/devices"
	"holdfast/vault/jobs"
)

// This file holds what a setup.Run needs of the command: the work of other commands, and the words for its events.

func (s *session) applying() setup.Run {
	return setup.Run{Plan: s.plan, Commands: commands{s, s.plan}, ForLogs: commands{s, s.plan}, Show: narrator{s, s.plan}.show, Watched: s.ShowsStatus()}
}

// commands implements setup.Commands and setup.LogCommands.
type commands struct {
	session *session
	plan    *setup.Plan // the session's
}

// Enrol is holdfast vault join.
func (s commands) Enrol(ctx context.Context) error {
	got, err := access.KitPointer(s.session.App).Claim(ctx, s.plan.Home, devices.ClaimOptions{
		Kit: *s.plan.Words, Name: s.plan.Name, Bootstrap: s.plan.Addrs, Device: cli.Hostname(), Rights: ledger.Full, Enrol: true, Resume: true, Options: s.session.Options(),
	})
	if err == nil {
		s.session.work.NoteKit(ctx, s.session.App, s.plan.Home, *s.plan.Words, got.Charter)
	}
	if errors.Is(err, poll.ErrNoQuorum) && s.plan.Start == setup.StartKit && !s.plan.WasReader && len(s.plan.Store) == 0 {
		return exit.WithRemedy(err, exit.Explain(err).Exit,
			remedy.Stepf("run the same command again when more nodes answer"),
			remedy.Stepf("first run %v, and setup then offers a new vault", remedy.Command{"recover", "--phrase-file", "KIT"}).When("if they are gone for good"))
	}
	return access.WithBootstrapHint(err)
}

// SendTest is holdfast config check --notify.
func (s commands) SendTest(ctx context.Context, routes []notify.Route) error {
	return unattended.SendTest(ctx, s.session.part(), routes, unattended.TestMessage(s.plan.ID.String(), ""))
}

// ChangeJob is holdfast config change.
func (s commands) ChangeJob(ctx context.Context, j jobs.Job, change setup.Change) error {
	a := s.session.part()
	a.Vault = "" // the job names its own
	timers := unattended.Flags{Scheduler: s.session.timers.Scheduler, User: s.session.timers.User, Wait: unattended.NetworkWait}
	return s.session.work.ChangeJob(ctx, a, j, change, timers)
}

// narrator words the events of a setup.Run.
type narrator struct {
	session *session
	plan    *setup.Plan // the session's
}

func (s narrator) show(event setup.Event) {
	switch e := event.(type) {
	case setup.KitSetAside:
		s.session.Warn("an earlier run wrote a kit for a vault that was never made; that kit is now %s", e.File)
	case setup.LostUnknown:
		s.session.failed(resumeStepName, "What the lost machine did is NOT known", e.Err)
	case setup.LostNotNoted:
		s.session.failed(resumeStepName, "What the lost machine did is NOT noted", e.Err)
	case setup.RoutesInJobs:
		s.session.step("notify", statePresent, "The job says who is told of failures.")
	case setup.RoutesMissing:
		s.session.step("notify", stateSkipped, "No one will be told when a backup fails, or when a deletion is requested.")
		s.session.todo("notify", "To be told of failures, run setup again with --mail ADDRESS or --webhook URL.")
	case setup.RoutesPresent:
		s.session.step("notify", statePresent, "Failures are to be reported by %s.", labelsOf(e.Routes))
	case setup.RoutesTested:
		s.session.step("notify", stateDone, "A test message was sent by %s. Check that it has arrived.", labelsOf(e.Routes))
	case setup.RoutesFailed:
		s.routesFailed(e)
	case setup.JobKept:
		s.session.step("job", statePresent, "Job %s stays as it is in %s.", e.Job, s.plan.Draft.File)
	case setup.JobChanged:
		s.session.step("job", stateDone, "Job %s now %s.", e.Job, strings.Join(effectsOf(e), ", and "))
	case setup.JobNotChanged:
		s.session.failed("job", "Job "+e.Job+" is NOT changed", e.Err)
	case setup.JobAdded:
		s.jobAdded(e.Job)
	case setup.DumpPresent:
		s.session.step("dump", statePresent, "Job %s stores a dump of %s.", e.Job, e.Server.Product)
	case setup.DumpAdded:
		s.session.step("dump", stateDone, "Job %s stores a dump of %s as %s.", e.Job.Name, e.Server.Product, e.Job.StdinName)
		s.session.say("The dump leaves out %s.", e.Server.Lacks())
	case setup.DumpFailed:
		s.dumpFailed(e.Server, e.Err)
	case setup.ServerPrepared:
		if kept := e.Log.Facts.KeepMiB; kept > 0 {
			s.session.step(logStep, stateDone, "PostgreSQL's wal_keep_size is now %dMB.", kept)
		}
	case setup.GatewayInstalled:
		s.session.step("gateway", stateDone, "The vault's gateway runs as a service at %s.%s", e.Address, prose.Mark(e.TookOver, " It has taken over the lost machine's buckets."))
	case setup.RightsSet:
		s.rightsSet(e)
	case setup.RightsWait:
		s.rightsWait(e)
	case setup.SmallChunksUnused:
		s.offerSmallChunks(e.Jobs)
	}
}

func (s narrator) routesFailed(e setup.RoutesFailed) {
	s.session.failed("notify", "The test message has failed, so no one may be told when a backup fails", e.Err)
	if e.Config.Exec != "" && !s.plan.NoSchedule {
		s.session.say("The command ran as a timer will run it, without this shell's own variables.")
	}
	if !e.IsNew {
		s.session.todo("test_notify", "Repeat the test message with:", s.session.command("config", "check", "--notify"))
	}
}

func effectsOf(e setup.JobChanged) (effects []string) {
	for _, pattern := range e.Change.Exclude {
		effects = append(effects, "leaves out "+pattern)
	}
	if e.Change.IgnoreFile != nil {
		effects = append(effects, "applies ignore files named "+*e.Change.IgnoreFile)
	}
	if e.Rescheduled {
		effects = append(effects, "runs "+e.Change.Schedule)
	}
	return effects
}

func (s narrator) jobAdded(j setup.Heir) {
	past, _ := longpast.Stated(s.plan.Charter)
	switch {
	case j.KeepsAsBefore():
		s.session.step("job", stateDone, "Job %s has the earlier machine's keep rules.", j.Name)
	case j.Keep == (jobs.Keep{}):
		s.session.step("job", stateDone, "Job %s keeps every snapshot: this machine cannot thin out this vault unattended.", j.Name)
	case past.Monthly >= j.Keep.Monthly: // the long past decides for how long
		s.session.step("job", stateDone, "Job %s keeps every snapshot for %d days, and then one a month.", j.Name, j.Keep.Days)
	default:
		s.session.step("job", stateDone, "Job %s keeps every snapshot for %d days, and one a month for %d months.", j.Name, j.Keep.Days, j.Keep.Monthly)
	}
}

func (s narrator) dumpFailed(server servers.Server, err error) {
	s.session.failed("dump", server.Product+" in "+server.Dir+" is NOT backed up safely, because its dump has failed", err)
	if server.Obstacle == nil {
		s.session.say("The dump was tried as a timer will run it, without this shell's own variables. A password belongs in %s.", server.LoginFile)
	}
	s.session.todo("dump", "Or write a job for "+server.Product+" from a recipe of the manual, or run setup with --no-dumps.")
}

func (s narrator) offerSmallChunks(names []string) {
	if s.session.summarizes { // the summary has offered them
		return
	}
	s.session.say("Setup has found a database. %s To turn them on, run:", setup.SmallChunksOffer)
	for _, name := range names {
		s.session.line("  %s", s.session.command("config", "change", name, "--"+setup.SmallChunksKey))
	}
}
