package backupcmd

import (
	"errors"
	"slices"

	"holdfast/app/backup"
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/internal/notify"
	"holdfast/internal/remedy"
	"holdfast/internal/system/inuse"
	"holdfast/internal/system/shell"
	"holdfast/internal/visible"
	"holdfast/snapshot/archiver"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

var (
	errTorn = errors.New("saved, but a database may be torn: it was written while it was read, and there is no consistent copy of it")
	errCut  = errors.New("saved, but the dump lacks its closing line, so it has probably broken off")
)

// tellTornDatabases names the databases that fail the backup, and returns that failure; nil if there are none.
func tellTornDatabases(a *cli.App, req backup.Request, r backup.Result) error {
	failed := r.Notes.FailedDatabases()
	if len(failed) == 0 {
		return nil
	}
	var paths, flags []string
	failure := errTorn
	for _, db := range failed {
		if db.IsDump {
			failure = errCut
		} else {
			a.WarnAs(messages.WarnInconsistent, "%s: this %s database was written during the backup, and may be torn", cli.FileName(db.Path), db.Product)
		}
		paths = append(paths, visible.Name(db.Path))
		flags = append(flags, "--without-dump", db.OnDisk)
	}
	decline := remedy.Stepf("add %s to this command", shell.Words(flags...))
	if req.Job != nil {
		decline = remedy.Command{"config", "change", req.Job.Name}.With(flags...).Step()
	}
	hint := remedy.Stepf("%v; if you need no sound copy: %v", cureOf(failed[0], req, r.Undumped), decline)
	return exit.WithRemedy(notify.WithCause(failure, first(paths, len(paths))), exit.Unread, hint)
}

// cureOf says how the next backup gets a sound copy of a database.
func cureOf(db archiver.TornDatabase, req backup.Request, undumped []jobs.Server) remedy.Remedy {
	switch {
	case db.IsDump:
		return remedy.Stepf("find out why the dump has ended early, and back it up again")
	case db.Product == inuse.SQLite && req.PlainSQLite:
		return remedy.Stepf("turn the setting sqlite on")
	case db.Product == inuse.SQLite:
		return remedy.Stepf("remove the cause that is named above, or stop its program during the backup")
	}
	if i := slices.IndexFunc(undumped, func(s jobs.Server) bool { return s.Dir == db.OnDisk }); i >= 0 {
		return health.HowToDump(undumped[i])
	}
	return health.HowToDump(jobs.Server{})
}

// tellUndumped names the running servers whose files were taken. A job's note stands until its next run.
func tellUndumped(a *cli.App, h local.Home, job *jobs.Job, undumped []jobs.Server) {
	if job == nil {
		for _, s := range undumped {
			a.Say("%s is running in %s, and a copy of its files may not start; back up a dump of it, and exclude the folder", s.Product, cli.FileName(s.Dir))
		}
		return
	}
	for _, s := range undumped {
		a.Say("%s", health.OfServer(job.Name, s))
	}
	if err := jobs.OpenBook(h.Dir).SetUndumped(job.Name, undumped); err != nil {
		a.Warn("job %s: %v", job.Name, err)
	}
}
