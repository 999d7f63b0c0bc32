package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/gateway"
	"holdfast/gateway/logbucket"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/sockets"
	"holdfast/offsite/remote"
	"holdfast/recovery/settings"
	"holdfast/snapshot/dblog"
	"holdfast/vault/jobs"
)

// StartLogs gives each wanted log its gateway, its bucket and its job. The job's service is installed with its timer.
// A log that fails gets its Refusal, and the others go on.
func (r Run) StartLogs(ctx context.Context) error {
	for _, l := range r.Logs {
		if l.Wanted && l.Refusal == nil {
			l.Refusal = r.startLog(ctx, l)
		}
		if l.Job != "" {
			r.addJobName(l.Job)
		}
	}
	return ctx.Err()
}

// startLog checks the site again, since the questions may have come before the vault.
func (r Run) startLog(ctx context.Context, l *Log) error {
	dump, isDumped := l.Server.In(r.JobsOfVault())
	if !isDumped {
		return errors.New("its dump has failed")
	}
	site, err := r.LogSite(ctx)
	if err != nil {
		return err
	}
	r.AssessLog(ctx, l, site)
	if l.Refusal != nil {
		return l.Refusal
	}
	if !l.HasKey() {
		l.key, err = r.makeBucket(ctx, l, site)
		if err != nil {
			return err
		}
	}
	if err := r.Commands.AsTimer(func() error { return l.Facts.Prepare(ctx) }); err != nil {
		return err
	}
	r.Show(ServerPrepared{l})
	keys := jobs.LogKeys{Client: l.Facts.Client, Folder: l.Facts.Folder, KeyFile: r.logKeyPath(l.key.Database())}
	if err := atomicfile.MkdirOwned(filepath.Dir(keys.KeyFile), 0o700); err != nil {
		return err
	}
	if err := atomicfile.WriteOwned(keys.KeyFile, l.key.Text(), 0o600); err != nil {
		return err
	}
	return r.writeLogJob(ctx, l, r.job(dump), keys)
}

func (r Run) makeBucket(ctx context.Context, l *Log, site LogSite) (logbucket.KeyFile, error) {
	config, err := r.ForLogs.Gateway()
	if err != nil {
		return logbucket.KeyFile{}, err
	}
	if site.TakesOver {
		if err := r.takeOverBuckets(ctx, config); err != nil {
			return logbucket.KeyFile{}, fmt.Errorf("take over the lost machine's buckets: %w", err)
		}
	}
	if site.Endpoint == "" {
		listen, err := freeLoopback(ctx)
		if err == nil {
			err = r.ForLogs.InstallGateway(ctx, listen)
		}
		if err != nil {
			return logbucket.KeyFile{}, err
		}
		r.Show(GatewayInstalled{listen, site.TakesOver})
	}
	quota := max(gateway.DefaultLogQuota, gateway.LogQuota(l.Facts.LogPerDay))
	k, err := gateway.AddLog(ctx, config, gateway.LogRequest{Database: r.databaseName(l, site), Quota: quota, Reuse: true})
	if err != nil {
		return k, err
	}
	if strings.HasPrefix(k.Endpoint, "https:") { // its certificate may be a private one
		authority, err := remote.NamedAuthority(os.Getenv)
		if err != nil {
			return k, err
		}
		k.Authority = string(authority)
	}
	return k, checkKey(ctx, k)
}

func (r Run) takeOverBuckets(ctx context.Context, config gateway.Config) error {
	config.Owner = r.Words.Entropy.OwnerKey()
	client, err := gateway.Connect(ctx, config)
	if err != nil {
		return err
	}
	return client.Close(ctx)
}

// freeLoopback returns the gateway's usual address, or one of the next ports if another program has that.
func freeLoopback(ctx context.Context) (address string, err error) {
	const tried = 100
	usual := netip.MustParseAddrPort(gateway.S3Listen)
	for port := usual.Port(); port < usual.Port()+tried; port++ {
		address = netip.AddrPortFrom(usual.Addr(), port).String()
		err = sockets.Try(sockets.Of(ctx), "tcp", address)
		if err == nil {
			break
		}
	}
	return address, err
}

// writeLogJob gives the keys to the job that has had them. Otherwise the dump of MySQL or MariaDB becomes the base, if
// setup has written it. PostgreSQL's base, and one beside a handwritten dump, get a job of their own.
func (r Run) writeLogJob(ctx context.Context, l *Log, dump jobs.Job, keys jobs.LogKeys) error {
	_, isGenerated := settings.DumpOf(dump.Values("command"))
	schedule := cmp.Or(dump.Schedule.String(), r.Schedule)
	name := cmp.Or(l.Job, dump.Name)
	var edits []jobs.Edit
	switch {
	case l.Job != "":
		keys.Client = r.job(name).Log.Client // the owner may have changed it
		keys.Every = r.job(name).Log.Every
	case l.Facts.Product != dblog.PostgreSQL && isGenerated:
		command := slices.DeleteFunc(dump.Written("command"), func(word string) bool { return word == jobs.BaseFlags })
		edits = append(edits, jobs.Edit{Job: name, Key: "command", Values: append(command, jobs.BaseFlags)})
	default:
		base, err := r.baseJob(ctx, l, dump)
		if err != nil {
			return err
		}
		base.Schedule, base.Log = schedule, keys
		if err := r.Save(r.Draft.WithJob(base)); err != nil {
			return err
		}
		name = base.Name
	}
	if r.job(name).Schedule.IsZero() {
		edits = append(edits, jobs.Edit{Job: name, Key: "schedule", Values: []string{schedule}})
	}
	if r.LogPing != "" {
		edits = append(edits, jobs.Edit{Job: name, Key: "notify.ping-success", Values: []string{r.LogPing}})
	}
	if err := r.Save(r.Draft.WithEdits(append(edits, keys.Edits(name)...)...)); err != nil {
		return err
	}
	l.Job = name
	return nil
}

// baseJob returns a job that makes only bases. They are of no use beyond the log's history, so it keeps no monthly ones.
func (r Run) baseJob(ctx context.Context, l *Log, dump jobs.Job) (jobs.NewJob, error) {
	j := r.jobBase()
	j.Name, j.Keep.Monthly = NameAfter(dump.Name+"-base", r.nameTaken), 0
	if l.Facts.Product == dblog.PostgreSQL {
		j.Command, j.StdinName = l.Server.BaseCommand(), j.Name+".tar"
		return j, nil
	}
	tried, err := r.tryDump(ctx, l.Server)
	j.Command, j.StdinName = append(slices.Clone(tried.Command), jobs.BaseFlags), j.Name+".sql"
	return j, err
}

// LogState returns the name of a log's database, and what its service says. That is nil if it has not run.
func (p *Plan) LogState(l *Log) (database string, _ *dblog.Status) {
	k, _ := logbucket.ReadKeyFile(p.job(l.Job).Log.KeyFile) // the service reports that
	state, _ := jobs.OpenBook(p.Home.Dir).State(l.Job, p.Now())
	if !state.LogRuns {
		return k.Database(), nil
	}
	return k.Database(), state.Log
}

// LacksPing reports whether no monitor would notice that a log's machine has died.
func (p *Plan) LacksPing(l *Log) bool {
	return p.LogPing == "" && p.job(l.Job).Value("notify.ping-success") == ""
}
