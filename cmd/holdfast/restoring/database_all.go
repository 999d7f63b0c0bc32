package restoring

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"time"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/typed"
	"holdfast/recovery/dbrestore"
	"holdfast/vault/catalog"
)

// RestoredDatabase is a database whose folder is written.
type RestoredDatabase struct {
	dbrestore.Database
	Exact bool              // it has reached the chosen second
	Step  messages.NextStep // makes a running server of it
}

// RestoreAll restores each database of a filter's hosts that has a second up to its time, into a new folder below a
// target. It goes on after a failure, and returns the first.
func (src DatabaseSource) RestoreAll(ctx context.Context, a *cli.App, f catalog.Filter, target string) (done []RestoredDatabase, first error) {
	all, _ := src.List(ctx) // Tell has warned of that
	all = slices.DeleteFunc(slices.Clone(all), func(d dbrestore.Database) bool {
		return len(f.Hosts) > 0 && !typed.HasName(f.Hosts, d.Host)
	})
	flags := DatabaseFlags{}
	if f.At.Before(src.Now) { // a date means the end of its day
		flags.At = typed.FormatTime(f.At)
	}
	for _, d := range all {
		hasMore := func(other dbrestore.Database) bool {
			return other.Name == d.Name && reach(other, f.At).After(reach(d, f.At))
		}
		if slices.ContainsFunc(all, hasMore) { // the machine before or after it
			continue
		}
		if reach(d, f.At).IsZero() {
			a.WarnAs(messages.WarnNotRestored, "the log of database %s has no second up to that time; only its dump may have it", d.Name)
			continue
		}
		restored := RestoredDatabase{Database: d}
		src.keep = func(step messages.NextStep) { restored.Step = step }
		flags.Name = d.Name
		flags.Host = d.Host
		flags.Target = unusedFolder(filepath.Join(target, "database-"+d.Name))
		err := src.RestoreDatabase(ctx, a, flags)
		if err != nil && ctx.Err() == nil {
			a.Warn("database %s: %v", d.Name, err)
		}
		first = cmp.Or(first, err)
		restored.Exact = err == nil
		if restored.Step.Kind != "" {
			done = append(done, restored)
		}
	}
	return done, first
}

// reach returns a database's last second up to a time, or zero.
func reach(d dbrestore.Database, at time.Time) (last time.Time) {
	at = at.Truncate(time.Second)
	for _, span := range d.Spans {
		switch {
		case span.From.After(at):
		case span.To.After(at):
			return at
		default:
			last = span.To
		}
	}
	return last
}
