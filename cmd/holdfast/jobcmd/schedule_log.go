package jobcmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"holdfast/app/jobrun"
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health"
	"holdfast/health/lossalarm"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
	"holdfast/snapshot/dblog"
	"holdfast/vault/jobs"
)

// This file installs and ends the service that sends the log of a job's database.

func logService(job, file string, ofUser bool) (timer.Service, error) {
	program, err := unattended.Program()
	if err != nil {
		return timer.Service{}, err
	}
	h, err := cli.Home()
	home := withoutLinks(cli.Absolute(h.Dir))
	s := unitkind.Log.Service(home, filepath.Dir(jobs.OpenBook(home).LogDir(job)), ofUser)
	s.What += " " + job
	s.Args = []string{program, "run", job, "--config", file, "--follow"}
	s.Env = append(unattended.HomeEnv(h), unattended.ShellEnv(true)...)
	return s, err
}

// installLog has a job's log sent from now on, and after each start of the machine.
func installLog(ctx context.Context, a *cli.App, book jobs.Book, j jobs.Job, f unattended.Flags) error {
	key, err := jobrun.LogKey(j)
	if err != nil {
		return misconfigured(j, err)
	}
	own, err := logService(j.Name, j.File, f.User)
	if err != nil {
		return err
	}
	planned, err := unattended.PlanService(own)
	if err == nil && f.Scheduler != noScheduler {
		err = f.PrintService(a, unattended.Service{Service: planned.Service}) // the installation warns of a temporary program
	}
	if err != nil || f.Dry {
		return err
	}
	if err := book.ExpectLog(j.Name, key.Database(), a.Clock()); err != nil {
		return err
	}
	if f.Scheduler == noScheduler {
		a.Warn("no service sends the log of job %s; keep this running yourself: %v", j.Name, remedy.Command{"run", j.Name, "--follow"})
		return nil
	}
	_, err = f.InstallService(ctx, a, planned, unattended.Steps{
		Stop: func(ctx context.Context, from timer.Scheduler) error { return from.StopService(ctx, own) },
		Ready: func(ctx context.Context) error {
			if unattended.AwaitService(ctx, func() bool { return book.IsFollowed(j.Name) }) {
				return nil
			}
			return exit.WithHint(fmt.Errorf("the service for the log of job %s does not start", j.Name), exit.Failed,
				f.Scheduler.ServiceLog(own)+"; fix the cause and run the same command again")
		},
		Refused: func(err error) error {
			return exit.WithHint(fmt.Errorf("the service for the log of job %s is not installed: %w", j.Name, err), exit.Failed,
				"fix the cause and run the same command again")
		},
	})
	if err == nil {
		a.Say("the service %s sends the log of database %s", own.Name, key.Database())
	}
	return err
}

// removeLogService removes a job's service from every scheduler. It need not exist.
func removeLogService(ctx context.Context, s jobs.State) error {
	own, err := logService(s.Name, s.File, s.User)
	if err != nil {
		return err
	}
	for _, scheduler := range unattended.SchedulersWith(ctx, own) {
		err = errors.Join(err, scheduler.RemoveService(ctx, own))
	}
	if err != nil {
		return exit.WithHint(fmt.Errorf("remove %s: %w", own.Name, err), exit.Failed, "fix the cause and run the same command again")
	}
	unattended.RemoveProgramCopy(own)
	return nil
}

// endLog turns a job's log off, if it is on.
//
// SPEC: Turning a log off is announced on every route before the service stops.
func endLog(ctx context.Context, a *cli.App, book jobs.Book, s jobs.State) error {
	if s.Log == nil && s.Unread != nil { // the damaged record may be that of a log
		return errors.Join(removeLogService(ctx, s), book.EndLog(s.Name))
	}
	if s.Log == nil {
		return book.EndLog(s.Name) // a run may have left a note
	}
	shared, _ := book.Shared(s.File) // a broken file has its last readable routes
	for _, route := range notify.AddRoutes(unattended.RoutesOf(s.Setup), unattended.RoutesOf(shared)) {
		if err := route.Send(ctx, unattended.LogEnd(s.Vault, s.Name, s.Log.Database)); err != nil {
			a.WarnAs(messages.WarnNotSent, "%s was not told that the log is turned off: %v", route.Label, err)
		}
	}
	if err := errors.Join(removeLogService(ctx, s), book.EndLog(s.Name)); err != nil {
		return err
	}
	if !unattended.AwaitService(ctx, func() bool { return !book.IsFollowed(s.Name) }) {
		return exit.WithHint(fmt.Errorf("the service for the log of job %s still runs", s.Name), exit.Failed, "end its process, and run the same command again")
	}
	accept := remedy.Command{"loss", "accept", "--bucket", dblog.Bucket(s.Log.Database)}
	if err := acceptSilence(ctx, a, s); err != nil {
		a.Warn("this machine may report the log's silence: %v; to end that: %v", err, accept)
	}
	a.Warn("the log of database %s is turned off; its seconds so far can be restored while the bucket's history lasts", s.Log.Database)
	a.Say("a gateway on another machine, such as a trustee's, reports the silence until its owner runs: %v", accept)
	if undo := serverUndo(s.Log.Product); undo != "" {
		a.Say("%s", undo)
	}
	return book.EndLog(s.Name) // the service may have written once more
}

// acceptSilence ends the alarm that a gateway of this machine raises for the log's bucket.
func acceptSilence(ctx context.Context, a *cli.App, s jobs.State) error {
	h, err := cli.Home()
	vault, _ := ident.ParseCID(s.Vault) // an unknown vault has no gateway here
	for _, name := range health.Profiles(h, vault) {
		_, failed := lossalarm.AcceptSilence(ctx, h, name, s.Log.Database, a.Clock())
		err = errors.Join(err, failed)
	}
	return err
}

// serverUndo names what the log has needed of a server.
func serverUndo(p dblog.Product) string {
	switch p {
	case dblog.PostgreSQL:
		return "to undo the setting in PostgreSQL, run this SQL: ALTER SYSTEM RESET wal_keep_size; SELECT pg_reload_conf();"
	case dblog.MariaDB:
		return "if nothing else needs MariaDB's binary log, remove log_bin from its configuration, and restart it"
	case dblog.MySQL:
		return "MySQL has no setting to undo: its binary log is on by default"
	}
	return "the server has never answered; setup may have raised PostgreSQL's wal_keep_size, or asked for MariaDB's log_bin"
}

// endDroppedLogs turns off the logs whose keys or whose job are no longer in their file.
func endDroppedLogs(ctx context.Context, a *cli.App, book jobs.Book) (failed error) {
	for _, s := range book.Look(a.Clock()) {
		if s.Log == nil {
			continue
		}
		if health.IsRemoved(s) {
			failed = errors.Join(failed, removeJob(ctx, a, book, s))
		} else if found, err := jobrun.Load(s.File, []string{s.Name}); err == nil && !found[0].HasLog() {
			failed = errors.Join(failed, endLog(ctx, a, book, s))
		}
	}
	return failed
}

// logMismatch says what is wrong with the service of a job as its file has it; nothing if all is well.
func logMismatch(j jobs.Job, s jobs.State) (text string, next remedy.Remedy) {
	install := remedy.Command{"schedule", "install", j.Name, "--config", j.File}.Step()
	switch {
	case j.HasLog() && j.Schedule.IsZero():
		return "job " + j.Name + " has no schedule, so its log gets no new base", remedy.Command{"config", "change", j.Name, "--schedule", "TIMES"}.Step()
	case j.HasLog() && s.Log == nil:
		return "no service sends the log of job " + j.Name, install
	case !j.HasLog() && s.Log != nil:
		return "job " + j.Name + " has no keys for a log, but its service is still installed", install
	}
	return "", remedy.Remedy{}
}
