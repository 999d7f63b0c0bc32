package drill

import (
	"context"
	"errors"
	"fmt"

	"holdfast/recovery/dbrestore"
	"holdfast/snapshot/dblog"
	"holdfast/vault/catalog"
)

// Log is the log of a database whose chain a drill has verified.
type Log struct {
	Database string
	dblog.Point
	dblog.Log
}

// verifyLogs checks the databases whose bases are among the sources. The drill has read those like any other file.
// It starts no server.
func (r *reading) verifyLogs(ctx context.Context, sources []source) {
	databases := dbrestore.AtNodes(r.catalog, r.out.Standing)
	defer databases.Close()
	done := map[string]bool{}
	for _, s := range sources {
		name, isBase := dbrestore.DatabaseOf(s.Snapshot)
		if !isBase || done[name] {
			continue
		}
		done[name] = true
		if err := r.verifyLog(ctx, databases, name, ""); err != nil && ctx.Err() == nil {
			r.failLog(s.Snapshot, name, errors.Join(err, databases.Doubt()))
		}
	}
}

func (r *reading) verifyLog(ctx context.Context, databases *dbrestore.Source, name, host string) error {
	c, err := databases.Choose(ctx, name, dblog.Query{Host: host})
	if several, is := errors.AsType[*dblog.HostsError](err); is && host == "" {
		var all error
		for _, host := range several.Hosts {
			all = errors.Join(all, r.verifyLog(ctx, databases, name, host))
		}
		return all
	}
	// The bases of a log that was turned off outlast it. One that should run has an alarm of its own.
	isAbsent := errors.Is(err, dblog.ErrNoMark) && databases.Doubt() == nil
	hasExpired := err == nil && databases.HasExpired(c)
	if isAbsent || hasExpired {
		r.catalog.Warn("not tested: the vault has a base of the database %s, but no log that follows it", name)
		return nil
	}
	if err != nil {
		return err
	}
	log, err := databases.Verify(ctx, c)
	if err == nil {
		r.out.Logs = append(r.out.Logs, Log{name, c.Point, log})
	}
	return err
}

func (r *reading) failLog(base catalog.Snapshot, name string, err error) {
	r.fail(base, "/", fmt.Errorf("the last second of the database %s cannot be restored: %w", name, err))
}
