package restoring

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"time"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/typed"
	"holdfast/snapshot/dblog"
	"holdfast/vault/catalog"
)

// RestoredDatabase is a database whose folder is written.
type RestoredDatabase struct {
	Base    catalog.Snapshot
	Host    string
	Product dblog.Product
	Exact   bool              // it has reached the chosen second
	Step    messages.NextStep // makes a running server of it
}

// RestoreAll restores each database that has a second up to a time, into a new folder below a target. The host may be
// empty. It goes on after a failure, and returns the first.
//
// The first record of a second decides whose log is taken. The listed spans do not, since later records can claim any.
func (src DatabaseSource) RestoreAll(ctx context.Context, a *cli.App, q dblog.Query, target string) (done []RestoredDatabase, first error) {
	names, err := src.Names(ctx)
	if err != nil {
		return nil, err
	}
	if q.At.After(src.Now) { // a date means the end of its day
		q.At = time.Time{}
	}
	for _, name := range names {
		for _, host := range src.hostsOf(ctx, name, q) {
			d, err := src.restoreBelow(ctx, a, name, dblog.Query{At: q.At, Host: host}, target)
			if err != nil && ctx.Err() == nil {
				a.WarnAs(messages.WarnNotRestored, "database %s: %v", name, err)
			}
			first = cmp.Or(first, err)
			if d.Step.Kind != "" {
				done = append(done, d)
			}
		}
	}
	return done, first
}

// hostsOf returns the query's host, unless several were sending a database's log at its time.
func (src DatabaseSource) hostsOf(ctx context.Context, name string, q dblog.Query) []string {
	_, err := src.Choose(ctx, name, q)
	if several, is := errors.AsType[*dblog.HostsError](err); is {
		return several.Hosts
	}
	return []string{q.Host}
}

func (src DatabaseSource) restoreBelow(ctx context.Context, a *cli.App, name string, q dblog.Query, target string) (d RestoredDatabase, _ error) {
	c, err := src.Choose(ctx, name, q)
	if errors.Is(err, dblog.ErrNoMark) && src.Doubt() == nil {
		if q.Host == "" { // otherwise it is another machine's
			a.WarnAs(messages.WarnNotRestored, "the log of database %s has no second up to that time; only a dump may have it", name)
		}
		return d, nil
	}
	if err != nil {
		return d, err
	}
	flags := DatabaseFlags{Name: name, Host: q.Host, Target: unusedFolder(filepath.Join(target, "database-"+name))}
	if !q.At.IsZero() {
		flags.At = typed.FormatTime(q.At)
	}
	d = RestoredDatabase{Base: c.Snapshot, Host: c.Host, Product: c.Server.Product}
	src.keep = func(step messages.NextStep) { d.Step = step }
	err = src.RestoreDatabase(ctx, a, flags)
	d.Exact = err == nil
	return d, err
}
