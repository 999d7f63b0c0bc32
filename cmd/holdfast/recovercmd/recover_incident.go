package recovercmd

import (
	"context"
	"slices"
	"time"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/internal/typed"
	"holdfast/recovery/settings"
	"holdfast/snapshot/dblog"
)

// This file holds recover --at, which brings back all that a shop had at one time.

// incident is what that adds to a plan.
type incident struct {
	at          time.Time // zero without --at
	databases   []restoring.RestoredDatabase
	failed      error               // the first database's that was not restored to that second
	first, last []messages.NextStep // around the plan's own steps
}

func (p *plan) isIncident() bool { return !p.incident.at.IsZero() }

// checkNarrowed gives --at and --host to a restore of all hosts. With --bucket or --list, the time is that of the buckets.
func (f *offlineFlags) checkNarrowed() error {
	host := f.restore.Database.Host
	takesAllHosts := f.bucket+f.snapshot == "" && !f.list && !f.objects
	isOfBuckets := f.bucket != "" || f.list
	switch {
	case f.at+host == "", isOfBuckets && host == "":
		return nil
	case !takesAllHosts:
		return exit.Usagef("--at and --host cannot be used with --snapshot or --objects, nor --host with --bucket or --list")
	case f.restore.Options.Target == "":
		return exit.Usagef("--at and --host need --target DIR, the folder to restore into")
	}
	if err := f.restore.Narrow(f.at, host); err != nil {
		return err
	}
	f.plan.incident.at = f.restore.Filter(time.Now()).At
	return nil
}

// restoreDatabases puts the steps that start the databases in the place of those that would restore them.
func (p *plan) restoreDatabases(ctx context.Context, src restoring.DatabaseSource) {
	if !p.isIncident() {
		return
	}
	p.incident.at = p.flags.restore.Filter(src.Now).At
	q := dblog.Query{At: p.incident.at, Host: p.flags.restore.Database.Host}
	p.incident.databases, p.incident.failed = src.RestoreAll(ctx, p.App, q, p.flags.restore.Options.Target)
	p.steps = nil
	for _, d := range p.incident.databases {
		p.steps = append(p.steps, d.Step)
	}
}

// hasLogOf reports whether a dump is a base of a database that its log has given. Tags do not decide, since an intruder can remove them.
func (in incident) hasLogOf(dump source) bool {
	return slices.ContainsFunc(in.databases, func(d restoring.RestoredDatabase) bool {
		isSameSource := settings.DeviceOf(d.Base) == dump.device && settings.SourceIn(d.Base).Stream == dump.old
		return d.Exact && isSameSource
	})
}

// isOutdone reports whether logs have given as many servers of a dump's host and product as there are dumps of them.
func (p *plan) isOutdone(dump source, product string) bool {
	servers := 0
	for _, d := range p.incident.databases {
		isSameProduct := (d.Product == dblog.PostgreSQL) == (product == settings.PostgreSQL)
		if d.Exact && d.Host == dump.host && isSameProduct {
			servers++
		}
	}
	dumps := 0
	for _, other := range p.dumps {
		if kind, generated := dumpOf(other, p.machines); generated && other.host == dump.host && kind.Product == product {
			dumps++
		}
	}
	return servers >= dumps
}

// planBuckets adds the steps of a recovery from disks or a copy, which can rewind nothing.
func (d *deadDisks) planBuckets(ctx context.Context) {
	p := d.plan
	if !p.isIncident() {
		return
	}
	at := typed.FormatTime(p.incident.at)
	if d.offsite != nil && p.source.AsOf == "" {
		d.Say("--at goes by the times in the copy. If the intruder could write to the copy, also leave out his uploads with --as-of TIME; --list shows when they arrived")
	}
	if !d.HasBuckets() {
		return
	}
	names, err := d.bucketsAt(ctx, p.incident.at)
	if err != nil && ctx.Err() == nil {
		d.Warn("the buckets of that time cannot be listed: %v", err)
	}
	for _, name := range names {
		flags := []string{"--bucket", name, "--at", at, "--target", "DIR"}
		if d.offsite == nil {
			flags = append(flags, "--offline")
		}
		p.incident.last = append(p.incident.last, messages.NextStep{
			Kind: "restore_bucket", Text: "To get the objects that bucket " + name + " had then as files, name an empty DIR:",
			Command: commandOf([]string{"recover"}, d.source, flags),
		})
	}
}
