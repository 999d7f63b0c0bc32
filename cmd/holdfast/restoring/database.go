package restoring

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/p2p/poll"
	"holdfast/recovery/dbfolder"
	"holdfast/recovery/dbrestore"
	"holdfast/recovery/room"
	"holdfast/snapshot/dblog"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// databaseRestoredMessage is printed by restore --database and recover --database when the folder is written.
type databaseRestoredMessage struct {
	Database    string   `json:"database"`               // its name
	Host        string   `json:"host"`                   // that has sent the log
	Product     string   `json:"product"`                // postgresql, mysql or mariadb
	Major       string   `json:"major"`                  // the version that the server must have
	Second      cli.Time `json:"second"`                 // at whose end the database is restored
	Exact       bool     `json:"exact"`                  // false if the second of --at has no mark, and this is the last before
	LateSeconds int64    `json:"late_seconds,omitempty"` // how long after that second its record arrived, if more than 70
	Base        string   `json:"base"`                   // the ID of the snapshot that the log applies to
	LogBytes    int64    `json:"log_bytes"`              // from the base to that second
	Target      string   `json:"target"`                 // the folder
	DryRun      bool     `json:"dry_run,omitempty"`      // nothing was written
}

func (databaseRestoredMessage) MessageType() string { return "database_restored" }

// DatabaseSource is where databases are read.
type DatabaseSource struct {
	*dbrestore.Source
	// Command, with --database and its like, reads the same source again.
	Command remedy.Command
	// Fetch downloads a base before it is read. It may be nil.
	Fetch func(context.Context, catalog.Snapshot) error
	Now   time.Time

	keep func(messages.NextStep) // takes the last step in place of printing it; it may be nil
}

// DatabasesAt returns the databases of an open vault. The caller closes them.
func DatabasesAt(s *vault.Session, st poll.Standing) DatabaseSource {
	return DatabaseSource{Source: dbrestore.AtNodes(s.Catalog, st), Command: remedy.Command{"restore"}, Now: s.Replica.Options.Now()}
}

// DatabaseIn restores a database from the nodes of an open vault.
func DatabaseIn(ctx context.Context, a *cli.App, s *vault.Session, st poll.Standing, f DatabaseFlags) error {
	if !s.Replica.Rights().CanRead() {
		return snaps.ErrMayNotRead()
	}
	src := DatabasesAt(s, st)
	defer src.Close()
	return src.RestoreDatabase(ctx, a, f)
}

// RestoreDatabase writes the folder, and prints the command that makes a running server of it.
func (src DatabaseSource) RestoreDatabase(ctx context.Context, a *cli.App, f DatabaseFlags) error {
	at, err := f.second(src.Now)
	if err != nil {
		return err
	}
	c, err := src.Choose(ctx, f.Name, dblog.Query{At: at, Host: f.Host})
	if err != nil {
		return src.explain(ctx, a, f, err)
	}
	a.Annotatef("database %s of host %s, %s %s, as it was at the end of %s\nits base is %s\n",
		f.Name, visible.Text(c.Host), c.Server.Product.Title(), c.Server.Major, typed.FormatTime(c.Second), Whose(c.Snapshot))
	if c.Late > 0 {
		a.Warn("the record of that second arrived %v late. An outage explains that, but so does a forgery; if the machine was not safe by %s, choose an earlier second",
			c.Late.Round(time.Second), typed.FormatTime(c.Second.Add(c.Late)))
	}
	if c.Snapshot.CarriedAfter(c.Second) {
		a.Warn("that base was stored again at %s, and only device %s vouches for its content; if that device was not safe then, choose another second",
			typed.FormatTime(c.Snapshot.Link.Time), c.Snapshot.Device)
	}
	if src.Fetch != nil {
		if err := src.Fetch(ctx, c.Snapshot); err != nil {
			return err
		}
	}
	m := databaseRestoredMessage{
		Database: f.Name, Host: c.Host, Product: string(c.Server.Product), Major: c.Server.Major, Second: cli.Time(c.Second), Exact: c.Exact,
		LateSeconds: int64(c.Late.Seconds()), Base: c.Snapshot.ID(), Target: cli.Absolute(f.Target), DryRun: f.DryRun,
	}
	if f.DryRun {
		a.Reportf(m, "nothing was written; next: run the same command without --dry-run\n")
		return src.judge(c, at)
	}
	result, err := src.write(ctx, a, c, f.Target)
	if err != nil {
		return src.explain(ctx, a, f, err)
	}
	m.LogBytes = result.Bytes
	a.Reportf(m, "restored %s of base and %s of log to %s\n", prose.FormatSize(c.Snapshot.Info.Stats.Bytes), prose.FormatSize(result.Bytes), cli.FileName(f.Target))
	for _, warning := range result.Warnings {
		a.Warn("%s", warning)
	}
	step := messages.NextStep{Kind: "start_database", Text: result.Step, Command: result.Command}
	if src.keep != nil {
		src.keep(step)
	} else {
		PrintStep(a, step)
	}
	return src.judge(c, at)
}

func (src DatabaseSource) write(ctx context.Context, a *cli.App, c dbrestore.Choice, target string) (dbfolder.Result, error) {
	size := c.Snapshot.Info.Stats.Bytes
	for _, short := range room.Short([]room.Need{{Path: target, Bytes: size}}) {
		return dbfolder.Result{}, exit.WithHint(fmt.Errorf("the base alone needs %s on the disk of %s, which has %s free",
			prose.FormatSize(size), cli.FileName(short.Path), prose.FormatSize(short.Usable)), exit.Full, "free space, or name a folder on another disk with --target")
	}
	var count dbfolder.Progress
	done := func() int64 { return count.Base.Load() + count.Log.Load() }
	known := func() int64 { return size + count.Log.Load() } // the log's size shows only as it is read
	bars := progress.Start(ctx, a, []progress.Stage{{Name: "fetch", Done: done, Total: known}}, nil)
	defer bars.Close()
	return src.Restore(ctx, c, target, &count)
}

// judge ends a restore that has reached an earlier second than it may have to.
//
// SPEC: For a second without a mark, the reader takes the last mark before it, and says so.
func (src DatabaseSource) judge(c dbrestore.Choice, at time.Time) error {
	reached := typed.FormatTime(c.Second)
	doubt := src.Doubt()
	isSure := c.Exact && !at.IsZero() && c.Late == 0
	switch {
	case doubt != nil && !isSure:
		return exit.WithHint(fmt.Errorf("the database is restored to %s, but %w", reached, doubt), exit.Unread,
			"the folder can be used; for later seconds, restore again with more of the vault's nodes or disks")
	case !c.Exact:
		return exit.WithHint(fmt.Errorf("the log does not have %s, so the database is restored to the last second before it, %s", typed.FormatTime(at), reached),
			exit.Unread, "the folder can be used, and lacks what was committed between the two")
	}
	return nil
}

// explain names the databases or seconds that there are.
func (src DatabaseSource) explain(ctx context.Context, a *cli.App, f DatabaseFlags, err error) error {
	const orDump = "or load a dump, which recover --target DIR brings back"
	unknown, isUnknown := errors.AsType[*dbrestore.UnknownError](err)
	hosts, isAmbiguous := errors.AsType[*dblog.HostsError](err)
	if doubt := src.Doubt(); doubt != nil && ctx.Err() == nil {
		a.Warn("%v", doubt)
	}
	switch {
	case isUnknown && len(unknown.Known) > 0:
		return exit.WithHint(exit.AboutInput(err, "database"), exit.Failed, "give --database one of: "+prose.Some(unknown.Known))
	case isUnknown:
		return exit.WithRemedy(fmt.Errorf("%w, and no base of any other", err), exit.Failed,
			remedy.Stepf("%v lists its dumps, and %v the snapshots that were deleted", remedy.Command{"snapshots"}, remedy.Command{"trash", "list"}))
	case isAmbiguous:
		return exit.WithHint(err, exit.Usage, "choose the machine that you trust with --host: "+visible.Text(prose.Some(hosts.Hosts)))
	case errors.Is(err, dblog.ErrNoMark):
		src.Tell(ctx, a)
		return exit.WithHint(fmt.Errorf("nothing was restored: %w%s", err, prose.Mark(f.Host != "", " from host "+visible.Text(f.Host))), exit.Failed,
			"choose a second that is listed above, "+orDump)
	case errors.Is(err, dblog.ErrBroken) && src.Doubt() != nil:
		return exit.WithHint(err, exit.OutOfReach, "try again with more of the vault's nodes or disks")
	case errors.Is(err, dblog.ErrBroken), errors.Is(err, dbfolder.ErrMisfit), errors.Is(err, dbrestore.ErrNoBase):
		return exit.WithHint(fmt.Errorf("nothing was restored: %w", err), exit.Explain(err).Exit, "choose another second with --at, "+orDump)
	}
	return explainTarget(a, f.Target, f.explainTarget(err))
}

// PrintStep prints a step, with its command in one line, to be copied.
func PrintStep(a *cli.App, step messages.NextStep) {
	a.Report(step, func() {
		if a.Quiet {
			return
		}
		a.Tell(step.Text)
		if step.Command != "" {
			cli.Writef(a.Err, "  %s\n", step.Command)
		}
	})
}
