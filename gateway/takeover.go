package gateway

import (
	"context"
	"fmt"
	"strings"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketaccess"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/remedy"
	"holdfast/snapshot/dblog"
)

// A takeover at a named time rewinds all buckets. This file holds it to the rule of every rewind.

func (c Config) takesOverAt() bool { return !c.Owner.IsZero() && !c.At.IsZero() && !c.ReadOnly }

// openAtTime takes over, and closes again what the newest state had closed. No door serves the store before that.
func (c Config) openAtTime(ctx context.Context) (*bucketvault.Store, error) {
	var former table.Reader
	newest, err := c.newestTable(ctx)
	if err == nil { // otherwise it is garbage or has gone, which is what such a takeover is for
		defer newest.Close() // it removes a cache
		former = newest
	}
	s, err := c.openStore(ctx)
	if err != nil {
		return nil, err
	}
	if err := c.closeAgain(ctx, s, former); err != nil {
		_ = s.Close(ctx) // the first failure is the one to report
		// The cause is not wrapped, so that the gateway ends. Another attempt would take the rewound table for the former one.
		return nil, fmt.Errorf("the buckets are rewound, but may be as open as at that time, so check their policies and ACLs: %v", err)
	}
	return s, nil
}

func (c Config) newestTable(ctx context.Context) (*tablestore.Snapshot, error) {
	v, err := bucketvault.Open(ctx, bucketvault.Config{Home: c.Home, Name: c.Name, Options: c.Options, Program: c.Program})
	if err != nil {
		return nil, err
	}
	defer v.Close() // it writes caches only
	return tablestore.OpenNewest(ctx, v, "")
}

func (c Config) closeAgain(ctx context.Context, s *bucketvault.Store, former table.Reader) error {
	if err := awaitWritable(ctx, s); err != nil {
		return err
	}
	for b, err := range bucket.All(tablestore.Paged(ctx, s), "") {
		if err != nil {
			return err
		}
		closed, err := bucketaccess.CloseAgain(ctx, s.Store, former, b)
		if err != nil {
			return err
		}
		if text := closed.RulesText(b.Name); text != "" {
			c.Options.Warn(text)
		}
		if _, isLog := dblog.DatabaseOf(b.Name); closed.LimitsAccess() && !isLog { // a log is never rewound
			reopen := c.forWriter(remedy.Command{"bucket", "rewind", b.Name, "--to", c.At.Local().Format(time.RFC3339), "--reopen"})
			c.Options.Warn(fmt.Sprintf("bucket %s is less open than at that time, since a takeover opens nothing. "+
				"--reopen also opens what you have closed on purpose: %s. Only if you want all of that: %s",
				b.Name, strings.Join(closed.Openings(), "; "), reopen))
		}
	}
	return nil
}
