package setup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/app/backup"
	"holdfast/app/backup/servers"
	"holdfast/app/logsetup"
	"holdfast/gateway/logbucket"
	"holdfast/internal/system/shell"
	"holdfast/internal/system/subpath"
	"holdfast/recovery/resume"
	"holdfast/vault/jobs"
)

// This file holds the part of the plan that keeps every second of a database.

// Log is the plan for one server's log.
type Log struct {
	Server servers.Server
	Job    string // that keeps it; empty if none does yet
	Wanted bool   // by a flag, or by an answer

	// These are known after Run.AssessLog.
	Facts   logsetup.Facts
	Space   int64 // the estimate, with redundancy
	Refusal error // why the log cannot be kept; it may be a *logsetup.Refusal

	isInspected bool
	key         logbucket.KeyFile // that works; zero if one must be made
}

// WantsLogs reports whether a flag has asked for the logs.
func (r *Request) WantsLogs() bool { return r.Continuous || r.LogKeyFile != "" }

// HasKey reports whether the log has a bucket already, on this machine's gateway or on another.
func (l *Log) HasKey() bool { return l.key.Bucket != "" }

// findRunning stands in for the walk of the paths if none was typed. It takes the running servers that a job backs up.
// It takes all of them while a lost machine's log is not resumed, since no job names that server.
func (p *Plan) findRunning(ctx context.Context, running []servers.Server) {
	pending, _ := p.Successor().Book().Pending() // Run.Recall mends the record
	awaitsLog := slices.ContainsFunc(pending, func(m resume.Pending) bool { return slices.ContainsFunc(m.Items, resume.Item.HasLog) })
	isRecovering := awaitsLog || p.Start == StartKit
	p.Servers = nil
	for _, server := range running {
		if server.Dir == "" {
			continue
		}
		server = server.Reached(ctx)
		if _, isDumped := server.In(p.JobsOfVault()); isDumped || isRecovering || p.backsUp(server.Dir) {
			p.Servers = append(p.Servers, server)
		}
	}
}

func (p *Plan) backsUp(dir string) bool {
	return slices.ContainsFunc(p.JobsOfVault(), func(j jobs.Job) bool {
		return slices.ContainsFunc(j.AbsolutePaths("paths"), func(path string) bool {
			_, holds := subpath.Within(path, dir)
			return holds
		})
	})
}

// FindLogs lists a log for each of the Servers, and keeps what is known of it. Running returns all servers of the machine.
func (p *Plan) FindLogs(ctx context.Context, running func() []servers.Server) {
	if len(p.Sources.Paths) == 0 && p.WantsLogs() && p.Logs == nil {
		p.findRunning(ctx, running())
	}
	known := p.Logs
	p.Logs = nil
	for _, server := range p.Servers {
		l := &Log{Server: server, Wanted: p.WantsLogs()}
		if i := slices.IndexFunc(known, func(k *Log) bool { return k.Server.Dir == server.Dir }); i >= 0 {
			l = known[i]
		}
		l.Job, _ = server.In(slices.DeleteFunc(p.JobsOfVault(), func(j jobs.Job) bool { return !j.HasLog() }))
		p.Logs = append(p.Logs, l)
	}
}

// AssessLog finds out whether a site can keep a log, and notes that in it. It asks the server once, and changes nothing.
func (r Run) AssessLog(ctx context.Context, l *Log, site LogSite) {
	if !l.isInspected {
		l.Refusal = r.Commands.AsTimer(func() (err error) {
			l.Facts, err = logsetup.Inspect(ctx, l.Server)
			return err
		})
		if l.Refusal != nil {
			return
		}
		l.isInspected = true
	}
	l.Space = l.Facts.Space(site.Site)
	l.key, l.Refusal = r.workingKey(ctx, l, site)
	if l.Refusal != nil {
		return
	}
	need := logsetup.Need{Folders: []string{l.Server.Dir, l.Facts.Folder}, Space: l.Space, HasKey: l.HasKey()}
	if l.Job != "" { // it has taken its space
		need.Space = 0
	}
	l.Refusal = r.siteFor(l, site).Check(need)
}

// workingKey returns the key of --log-key-file, or the one that the log's job has if that still works.
func (r Run) workingKey(ctx context.Context, l *Log, site LogSite) (logbucket.KeyFile, error) {
	if r.LogKeyFile == "" {
		k, err := readWorkingKey(ctx, r.job(l.Job).Log.KeyFile)
		if err != nil {
			return logbucket.KeyFile{}, nil // setup makes another, or says where it is made
		}
		return k, nil
	}
	k, err := readWorkingKey(ctx, r.LogKeyFile)
	switch {
	case err != nil:
		return k, fmt.Errorf("--log-key-file: %w", err)
	case r.Start == StartNew, site.vault != "" && k.Vault != site.vault:
		return k, errors.New("--log-key-file is for another vault than the one of this machine's backups")
	case r.isNameOfOtherJob(k.Database(), l.Job):
		return k, fmt.Errorf("--log-key-file is for the database %s, which another job of this machine keeps", k.Database())
	}
	return k, nil
}

func readWorkingKey(ctx context.Context, file string) (logbucket.KeyFile, error) {
	k, err := logbucket.ReadKeyFile(file)
	if err != nil {
		return logbucket.KeyFile{}, err
	}
	return k, checkKey(ctx, k)
}

// checkKey asks the key's gateway, and writes nothing.
func checkKey(ctx context.Context, k logbucket.KeyFile) error {
	w, err := logbucket.NewWriter(k)
	if err != nil {
		return err
	}
	defer w.Close()
	return w.Check(ctx)
}

// job returns the zero value if the file has no job of that name.
func (p *Plan) job(name string) jobs.Job {
	if i := slices.IndexFunc(p.Draft.Jobs, func(j jobs.Job) bool { return j.Name == name }); i >= 0 {
		return p.Draft.Jobs[i]
	}
	return jobs.Job{}
}

// logKeyPath returns where setup keeps the key of a database.
func (p *Plan) logKeyPath(database string) string {
	path, _ := filepath.Abs(filepath.Join(p.Home.Dir, backup.LogKeysFolder, p.Name+"."+database+".toml")) // the file of the jobs was found that way
	return path
}

func (p *Plan) isNameOfOtherJob(database, job string) bool {
	return slices.ContainsFunc(p.JobsOfVault(), func(j jobs.Job) bool {
		k, _ := logbucket.ReadKeyFile(j.Log.KeyFile) // most jobs have none
		hasName := k.Database() == database || j.Log.KeyFile == p.logKeyPath(database)
		return j.Name != job && hasName
	})
}

// databaseName returns the name under which a log is kept: the one that it had, or else its product's with a number.
// A lost machine's name passes to its successor, so that one range of seconds goes on, and its alarm ends.
func (p *Plan) databaseName(l *Log, site LogSite) string {
	if k, err := logbucket.ReadKeyFile(p.job(l.Job).Log.KeyFile); err == nil {
		return k.Database()
	}
	return NameAfter(string(l.Facts.Product), func(name string) bool {
		_, hadNoKey := os.Stat(p.logKeyPath(name))
		isForeign := slices.Contains(site.foreign, name) && hadNoKey != nil
		return isForeign || p.isNameOfOtherJob(name, l.Job)
	})
}

// SetupAgain returns a command with this run's paths and file, so that it finds the same servers.
func (p *Plan) SetupAgain(flags ...string) string {
	if p.Draft.File != filepath.Join(p.Home.Dir, jobs.FileName) {
		flags = append(flags, "--config", p.Draft.File)
	}
	return shell.Words(slices.Concat([]string{"holdfast", "setup"}, p.Sources.Paths, flags)...)
}

// DumpGap returns the longest time between two dumps of a server; 0 if they have no schedule.
func (p *Plan) DumpGap(server servers.Server) (longest time.Duration) {
	schedule, _ := jobs.ParseSchedule(p.jobBase().Schedule) // it may be empty
	if name, present := server.In(p.JobsOfVault()); present {
		schedule = p.job(name).Schedule
	}
	if schedule.IsZero() {
		return 0
	}
	const runs = 200 // they span a weekend even if they are hourly
	last := schedule.Next(p.Now())
	for range runs {
		next := schedule.Next(last)
		longest = max(longest, wallClock(next).Sub(wallClock(last)))
		last = next
	}
	return longest
}

// wallClock leaves out the hour of daylight saving, which would make a day last 25.
func wallClock(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.Add(time.Duration(offset) * time.Second)
}
