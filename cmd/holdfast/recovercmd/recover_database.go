package recovercmd

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/internal/remedy"
	"holdfast/recovery/dbrestore"
	"holdfast/vault/catalog"
)

// This file holds recover --database, and what a recovery from disks says of databases.

func (f *offlineFlags) databaseFlags(c *cobra.Command) {
	c.Long += "\n\nIt names the seconds that each database with a log can be restored to. --database restores one\n" +
		"from any of these sources, as it does in restore."
	c.Long += "\n\nAfter a break-in, --at restores every source, dump and database as it was at that time. It ends with the\n" +
		"machines that have access, and the commands that revoke the replaced ones and rewind the buckets."
	c.Example += "\n  holdfast recover --phrase-file kit.txt --at '2026-12-10 18:59:58' --target /srv/restore" +
		"\n  holdfast recover --phrase-file kit.txt --database postgresql --at '2026-12-10 18:59:58' --target /srv/db"
	c.Flags().StringVar(&f.restore.Database.Name, "database", "", restoring.DatabaseHelp)
	c.Flags().StringVar(&f.restore.Database.Host, "host", "", "restore only this machine's snapshots and databases")
	c.Flags().Lookup("at").Usage = "restore everything, or the database or bucket that is named, as it was at this time: '2026-12-10 18:00:05', or 6h or 3d ago"
}

func (f *recoverFlags) takesDatabase() bool { return f.restore.Database.Name != "" }

// checkDatabase takes --at away from the buckets.
func (f *offlineFlags) checkDatabase(c *cobra.Command) error {
	d := &f.restore.Database
	if !c.Flags().Changed("database") {
		return f.checkNarrowed()
	}
	d.At = f.at
	f.at = ""
	d.Target = f.restore.Options.Target
	d.DryRun = f.dry
	return d.Check(c.Flags())
}

// databases are closed by the caller.
func (d *deadDisks) databases() restoring.DatabaseSource {
	read := func(ctx context.Context, snap catalog.Snapshot) (catalog.Data, error) {
		return d.restoreSource().Read(ctx, snap, nil)
	}
	fetch := func(ctx context.Context, base catalog.Snapshot) error {
		d.tellProof(ctx, base, "/")
		return d.fetchSnapshots(ctx, []catalog.Snapshot{base}, "/")
	}
	command := remedy.Command{"recover"}.WithIf(d.offsite == nil, "--offline").With(d.source...)
	return restoring.DatabaseSource{Source: dbrestore.OnDisks(d.Vault, read), Command: command, Fetch: fetch, Now: time.Now()}
}

func (d *deadDisks) restoreDatabase(ctx context.Context, f restoring.DatabaseFlags) error {
	src := d.databases()
	defer src.Close()
	if err := src.RestoreDatabase(ctx, d.App, f); err != nil {
		return err
	}
	return d.unsearched()
}

// tellDatabases comes before any file is restored. A recovery of one time also restores them.
func (d *deadDisks) tellDatabases(ctx context.Context, f offlineFlags) {
	src := d.databases()
	defer src.Close()
	d.plan.steps = src.Tell(ctx, d.App)
	d.hasOnlyLogs = len(d.plan.steps) > 0 && !d.mayHaveOtherBuckets(ctx)
	if !f.dry {
		d.plan.restoreDatabases(ctx, src)
	}
}

// mayHaveOtherBuckets is false if all buckets are known to be logs.
func (d *deadDisks) mayHaveOtherBuckets(ctx context.Context) bool {
	names, err := d.bucketsAt(ctx, time.Time{})
	return len(names) > 0 || err != nil
}

// bucketsAt returns the buckets that are no logs.
func (d *deadDisks) bucketsAt(ctx context.Context, at time.Time) (names []string, _ error) {
	t, err := d.Table(ctx, at)
	if err != nil {
		return nil, err
	}
	defer t.Close()
	err = t.View(ctx, func(v table.View) error {
		for b, err := range bucket.All(v, "") {
			if err != nil {
				return err
			}
			names = append(names, b.Name)
		}
		return nil
	})
	return slices.DeleteFunc(names, dbrestore.IsLog), err
}
