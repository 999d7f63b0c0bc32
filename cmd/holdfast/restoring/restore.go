package restoring

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/typed"
	"holdfast/p2p/poll"
	"holdfast/recovery/settings"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/restore"
)

// Flags are how a restore was typed.
type Flags struct {
	filter           catalog.Filter
	Options          restorer.Options
	include, exclude []string
	overwrite        *string  // nil unless it was typed
	Named            []string // by --use-snapshot
	OverwriteInUse   bool
	OneVersion       bool // history restores it, which takes no patterns
	AllHosts         bool
	First            []string
	passes           []*snapshot.Matcher // of first
	Report           string
	ReportAll        bool // without --report, the target gets a report of every file
	NeverAsks        bool // about changed files, also on a terminal
	at               string
	bucket, versions string
	Database         DatabaseFlags
	fromTrash        bool
	keys             access.KeyFlags // who takes snapshots out of the trash

	moreInclude, moreExclude morePatterns
	byName                   bool
	isFolder                 bool // the target is never a file's path

	// Of a recovery, which names the databases' own command: it takes no physical base, and may have no other buckets to name.
	SkipsBases, HasOnlyLogs bool

	// Before may refuse a restore of all hosts before it has read any file's data. It may be nil.
	Before func(context.Context, restore.Source, catalog.AllHosts) error
}

// TargetHelp describes --target.
const TargetHelp = "the folder to restore into; for a single file, also its path"

// Run reads the flags and arguments of holdfast restore, and restores.
func (f *Flags) Run(c *cobra.Command, a *cli.App, args []string) (err error) {
	if c.Flags().Changed("database") {
		if err := f.readDatabase(c.Flags(), args); err != nil {
			return err
		}
		return Restore(c.Context(), a, "", *f)
	}
	if f.bucket+f.versions != "" {
		args, err = f.readBucket(args)
	} else if len(args) == 0 && f.at != "" {
		args = []string{catalog.Latest}
	}
	if err := cmp.Or(err, cli.Exactly(1)(c, args)); err != nil {
		return err
	}
	if err := f.readRestic(a); err != nil {
		return err
	}
	if err := f.Read(args[0]); err != nil {
		return err
	}
	return Restore(c.Context(), a, args[0], *f)
}

// Define adds the flags of holdfast restore.
func (f *Flags) Define(c *cobra.Command) {
	snaps.FilterFlags(c, &f.filter)
	f.WorstDayFlags(c)
	fl, o := c.Flags(), &f.Options
	fl.StringVarP(&o.Target, "target", "t", "", TargetHelp)
	fl.StringArrayVarP(&f.include, "include", "i", nil, "restore only what matches this pattern, beginning at PATH")
	fl.BoolVarP(&o.DryRun, "dry-run", "n", false, "show what would be done, without writing anything")
	fl.BoolVar(&o.Delete, "delete", false, "remove what is in restored folders and not in the snapshot")
	fl.BoolVar(&o.NothingExcluded, "nothing-excluded", false, "with --delete: the backup had no exclusions, although its snapshot does not record that")
	fl.BoolVar(&o.NumericIDs, "numeric-ids", false, "restore owners by their numbers, not by their names")
	fl.BoolVar(&f.AllHosts, "all-hosts", false, "with latest: the newest snapshot of every host and source, in DIR/HOST")
	fl.StringVar(&f.at, "at", "", "the newest snapshot up to this time: 2026-12-10, '2026-12-10 18:00', or 6h or 3d ago")
	fl.StringVar(&f.bucket, "bucket", "", "restore the objects of this bucket, in place of a snapshot")
	fl.StringVar(&f.Database.Name, "database", "", DatabaseHelp)
	fl.StringVar(&f.versions, "versions", "", snaps.VersionsHelp+" (default: none)")
	fl.BoolVar(&f.fromTrash, "from-trash", false, "also choose among deleted snapshots, and first undo the requests that deleted those chosen")
	f.keys.Add(c)
	fl.BoolVar(&o.Sparse, "sparse", false, "make holes of long runs of zeros, so that they take no space")
	fl.BoolVar(&f.byName, "ownership-by-name", false, "restore owners by their names (the default, except with --compat restic)")
	f.moreInclude.add(fl, "include")
	f.moreExclude.add(fl, "exclude")
}

// WorstDayFlags adds the flags that restore and recover share.
func (f *Flags) WorstDayFlags(c *cobra.Command) {
	fl := c.Flags()
	fl.StringArrayVar(&f.First, "first", nil, "restore what matches this pattern before the rest; repeat in order of importance")
	fl.StringArrayVarP(&f.exclude, "exclude", "e", nil, "skip what matches this pattern, beginning at PATH")
	fl.StringArrayVar(&f.Named, "use-snapshot", nil, "in a restore of all hosts, take the snapshot with this `ID` in place of the newest of its source; can be repeated")
	f.OverwriteFlags(fl)
	fl.BoolVar(&f.Options.Partial, "partial", false, "also write damaged files, with zeros where data is missing, and list the byte ranges")
	fl.StringVar(&f.Report, "report", "", "write the state of every file to this file, as JSON lines")
}

// OverwriteFlags adds the flags for existing files.
func (f *Flags) OverwriteFlags(fl *pflag.FlagSet) {
	fl.Var(overwriteFlag{&f.overwrite}, "overwrite", "when to replace an existing file: if-changed, if-newer (the snapshot's is newer), always or never; without it, changed files are kept")
	fl.BoolVar(&f.OverwriteInUse, "overwrite-in-use", false, overwriteInUseHelp)
	fl.VarPF(verifyFlag{&f.Options}, "verify", "", "also read every written file again; --verify=false compares existing files only by size and date").NoOptDefVal = "true"
}

// HasOverwrite reports whether --overwrite was typed.
func (f *Flags) HasOverwrite() bool { return f.overwrite != nil }

// Read checks the flags.
func (f *Flags) Read(arg string) error {
	o := &f.Options
	if o.Target == "" {
		return exit.Usagef("--target is needed: the folder to restore into")
	}
	if err := snaps.NeedPath(arg); err != nil {
		return err
	}
	if f.AllHosts && typed.Ref(arg) != catalog.Latest {
		return exit.Usagef("--all-hosts works only with latest, not with %q", arg)
	}
	if f.AllHosts && o.Delete {
		return exit.Usagef("--delete cannot be used with --all-hosts: %w", restore.ErrDeleteHosts)
	}
	if slices.ContainsFunc(f.Named, func(id string) bool { return typed.Ref(id) == catalog.Latest }) {
		return exit.Usagef("--use-snapshot needs the ID of a snapshot, not latest")
	}
	if len(f.Named) > 0 && !f.AllHosts {
		return exit.Usagef("--use-snapshot needs --all-hosts; otherwise give the ID as SNAP")
	}
	var err error
	if f.HasOverwrite() {
		if o.Overwrite, err = restorer.ParseOverwrite(*f.overwrite); err != nil {
			return exit.UsageError(exit.AboutInput(err, "overwrite"))
		}
	}
	if o.Include, err = restore.Patterns(f.include, f.moreInclude.folded...); err == nil {
		o.Exclude, err = restore.Patterns(f.exclude, f.moreExclude.folded...)
	}
	if f.Report != "" && o.DryRun {
		return exit.Usagef("--report cannot be used with --dry-run, which writes nothing")
	}
	if err != nil {
		return exit.UsageError(err)
	}
	if err := f.readRewind(arg); err != nil {
		return err
	}
	return f.readFirst()
}

func Restore(ctx context.Context, a *cli.App, arg string, f Flags) error {
	if err := f.CheckTarget(a, !f.AllHosts && f.Database.Name == ""); err != nil {
		return err
	}
	s, st, err := a.SyncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	progress.SayMissing(a, st)
	if f.Database.Name != "" {
		return DatabaseIn(ctx, a, s, st, f.Database)
	}
	if f.bucket != "" {
		return restoreBucket(ctx, a, s, st, arg, f)
	}
	return RestoreIn(ctx, a, s, st, arg, f)
}

// RestoreIn restores from the network of an open vault.
func RestoreIn(ctx context.Context, a *cli.App, s *vault.Session, st poll.Standing, arg string, f Flags) error {
	if err := f.setTime(s.Replica.Options.Now()); err != nil { // by the members' clocks
		return err
	}
	src := RestoreSource{Source: restore.FromCatalog(s.Catalog), network: s, standing: st}
	src.Opened = func(snap catalog.Snapshot) { s.Catalog.WarnFlaws(ctx, snap, "/") }
	src.Machines = func() []settings.Machine {
		all, _ := settings.Read(ctx, s.Catalog, f.filter.At) // they only mark a replaced machine
		return all
	}
	if !f.AllHosts {
		src.Typed = arg
	}
	trash := restore.Trash{Catalog: s.Catalog, Requests: s.Requests, Filter: f.filter, AllHosts: f.AllHosts}
	trash.Ref, trash.Path = snaps.SplitRef(arg)
	return RestoreFrom(a, src, f, func(r *Restoring) error {
		switch {
		case f.fromTrash:
			if err := r.undoDeletion(ctx, s, trash); err != nil {
				return err
			}
		case len(f.passes) > 0:
			r.Run.NoteTrashed(ctx, trash)
		default:
			defer r.Run.NoteTrashed(ctx, trash)
		}
		if f.AllHosts {
			return r.everything(ctx, s)
		}
		return r.withMeantPath(ctx, s, arg, r.named(ctx, s, arg))
	})
}

func (r *Restoring) named(ctx context.Context, s *vault.Session, arg string) error {
	ref, sub := snaps.SplitRef(arg)
	snap, err := snaps.ToRead(ctx, s, ref, sub, r.flags.filter)
	if err != nil {
		return err
	}
	r.Annotatef("%s\n", Whose(snap))
	isInside := sub != "/" && snap.Holds(snap.SpellBySources(sub))
	if ref == catalog.Latest && !isInside && len(r.flags.filter.Paths) == 0 {
		TellOthers(ctx, r.App, s, snap)
	}
	if f := r.flags.filter; len(f.Hosts) > 1 || len(f.Tags) > 1 { // one of them is enough for a match
		snaps.TellUnmatchedFilter(ctx, s, f, r.Warn)
	}
	return r.Single(ctx, snap, sub, ref == catalog.Latest)
}

// Whose says which device made a snapshot, and when. The host is what the device says.
func Whose(snap catalog.Snapshot) string {
	return fmt.Sprintf("snapshot %s of device %s, host %s, made at %s", snap.ID()[:8], snap.Device, snap.Info.Host, typed.FormatTime(snap.When()))
}

// everything restores the newest snapshot of every host and source.
func (r *Restoring) everything(ctx context.Context, s *vault.Session) error {
	if !s.Replica.Rights().CanRead() {
		return snaps.ErrMayNotRead()
	}
	if s.Catalog.OnlyBuckets() {
		return poll.Absent("a snapshot", fmt.Errorf("%w: %w", catalog.ErrNoSnapshot, catalog.ErrOnlyBuckets), s.Replica.Doubt())
	}
	hosts, err := s.Catalog.AllHosts(ctx, r.flags.filter)
	if err != nil {
		return err
	}
	snaps.TellUnmatchedFilter(ctx, s, r.flags.filter, r.Warn)
	defer r.tellLeftOut(ctx, s, hosts)
	hosts, err = r.flags.Using(ctx, r.App, r.Source, hosts, func(id string) (catalog.Snapshot, error) { return s.Catalog.Resolve(ctx, id, catalog.Filter{}) })
	if err != nil {
		return err
	}
	return r.Hosts(ctx, hosts)
}
