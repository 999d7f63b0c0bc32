package recovercmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/internal/remedy"
	"holdfast/recovery/dbrestore"
	"holdfast/vault/catalog"
)

// This file holds recover --database, and what a recovery from disks says of databases.

func (f *offlineFlags) databaseFlags(c *cobra.Command) {
	c.Long += "\n\nIt names the seconds that each database with a log can be restored to. --database restores one\n" +
		"from any of these sources, as it does in restore."
	c.Example += "\n  holdfast recover --phrase-file kit.txt --database postgresql --at '2026-12-10 18:59:58' --target /srv/db"
	c.Flags().StringVar(&f.restore.Database.Name, "database", "", restoring.DatabaseHelp)
	c.Flags().StringVar(&f.restore.Database.Host, "host", "", "with --database: the machine whose log is taken, if several have sent it")
	c.Flags().Lookup("at").Usage = "take the database of --database, or from disks the buckets, as at this time: '2026-12-10 18:00:05', or 6h or 3d ago"
}

func (f *recoverFlags) takesDatabase() bool { return f.restore.Database.Name != "" }

// checkDatabase takes --at away from the buckets.
func (f *offlineFlags) checkDatabase(c *cobra.Command) error {
	d := &f.restore.Database
	if !c.Flags().Changed("database") {
		if d.Host != "" {
			return exit.Usagef("--host needs --database")
		}
		return nil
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

// tellDatabases comes before any file is restored.
func (d *deadDisks) tellDatabases(ctx context.Context) {
	src := d.databases()
	defer src.Close()
	d.plan.steps = src.Tell(ctx, d.App)
	d.hasOnlyLogs = len(d.plan.steps) > 0 && !d.mayHaveOtherBuckets(ctx)
}

// mayHaveOtherBuckets is false if all buckets are known to be logs.
func (d *deadDisks) mayHaveOtherBuckets(ctx context.Context) (others bool) {
	t, err := d.Table(ctx, time.Time{})
	if err != nil {
		return true
	}
	defer t.Close()
	err = t.View(ctx, func(v table.View) error {
		for b, err := range bucket.All(v, "") {
			if err != nil {
				return err
			}
			others = others || !dbrestore.IsLog(b.Name)
		}
		return nil
	})
	return others || err != nil
}
