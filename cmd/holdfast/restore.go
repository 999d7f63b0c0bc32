package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/poll"
	"holdfast/vault/snapshot"
)

// restoreFlags are how a restore was typed.
type restoreFlags struct {
	filter           catalog.Filter
	options          snapshot.RestoreOptions
	include, exclude []string
	overwrite        string
	chosen           bool // overwrite was typed
	allHosts         bool
	first            []string
	passes           []*snapshot.Matcher // of first
	report           string
	reportAll        bool // without --report, the target gets a report of every file
	at               string
	fromTrash        bool
	keys             keyFlags // who takes snapshots out of the trash

	moreInclude, moreExclude morePatterns
	byName                   bool
}

const overwriteHelp = "when to replace an existing file: if-changed, if-newer (the snapshot's is newer), always or never"

func restoreCommand(a *app) *cobra.Command {
	var f restoreFlags
	c := &cobra.Command{
		Use: "restore SNAP[:PATH] --target DIR", Short: "write a snapshot's files into a folder", GroupID: groupRecovery, Args: between(0, 1),
		Long: "Restores the files of SNAP under DIR, with their full paths; with SNAP:PATH, only the content of\n" +
			"PATH. Nothing is ever written outside DIR. The same command continues an interrupted restore:\n" +
			"files that are already restored are not fetched again.\n\n" +
			"\"latest\" is the newest complete snapshot of this device. If this device has none that matches\n" +
			"and exactly one other device has, that device's is used; if several have, choose one with\n" +
			"--device. latest:PATH is the newest snapshot that can contain PATH. The first line of the output\n" +
			"names the device. --all-hosts restores the newest snapshot of every host and source, each host\n" +
			"into its own folder.\n\n" +
			"Patterns begin at PATH: with latest:/srv/shop, --include /photos means /srv/shop/photos.\n\n" +
			"Owners and groups are restored by name, or by number if this machine does not know the name.\n" +
			"Existing parent folders of the restored paths keep their mode, owner and times.\n\n" +
			"--delete removes what is in the restored folders and not in the snapshot, except what the backup\n" +
			"excluded. Snapshots of earlier versions do not record exclusions: repeat the backup's --exclude\n" +
			"for them. --dry-run lists what would be removed.\n\n" +
			"--from-trash changes the vault: it first undoes the whole request that deleted the snapshot.\n" +
			"All snapshots of that request come back, and stay even if the restore then fails.",
		Example: "  holdfast restore latest --target /srv/restore\n  holdfast restore 9e07c1aa:/srv/shop --target /srv/shop --verify\n" +
			"  holdfast restore latest --all-hosts --target /srv/restore --first '*.sql' --partial\n  holdfast restore --at '2026-12-10 18:00' --target /srv/restore",
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 && f.at != "" {
				args = []string{catalog.Latest}
			}
			if err := exactly(1)(c, args); err != nil {
				return err
			}
			f.chosen = c.Flags().Changed("overwrite")
			if err := f.readRestic(a); err != nil {
				return err
			}
			if err := f.read(args[0]); err != nil {
				return err
			}
			return a.restore(c.Context(), args[0], f)
		},
	}
	a.lineFlags(c)
	f.addFlags(c)
	return c
}

func (f *restoreFlags) addFlags(c *cobra.Command) {
	filterFlags(c, &f.filter)
	f.worstDayFlags(c)
	fl, o := c.Flags(), &f.options
	fl.StringVarP(&o.Target, "target", "t", "", "the folder to restore into")
	fl.StringArrayVarP(&f.include, "include", "i", nil, "restore only what matches this pattern, beginning at PATH")
	fl.StringArrayVarP(&f.exclude, "exclude", "e", nil, "skip what matches this pattern, beginning at PATH")
	fl.BoolVarP(&o.DryRun, "dry-run", "n", false, "show what would be done, without writing anything")
	fl.StringVar(&f.overwrite, "overwrite", "if-changed", overwriteHelp)
	fl.BoolVar(&o.Delete, "delete", false, "remove what is in restored folders and not in the snapshot")
	fl.BoolVar(&o.NumericIDs, "numeric-ids", false, "restore owners by their numbers, not by their names")
	fl.BoolVar(&f.allHosts, "all-hosts", false, "with latest: the newest snapshot of every host and source, in DIR/HOST")
	fl.StringVar(&f.at, "at", "", "the newest snapshot up to this time: 2026-12-10, '2026-12-10 18:00', or 6h or 3d ago")
	fl.BoolVar(&f.fromTrash, "from-trash", false, "also choose among deleted snapshots, and first undo the requests that deleted those chosen")
	f.keys.add(c)
	fl.BoolVar(&o.Verify, "verify", false, "read every restored file again and compare")
	fl.BoolVar(&f.byName, "ownership-by-name", false, "restore owners by their names (the default, except with --compat restic)")
	f.moreInclude.add(fl, "include")
	f.moreExclude.add(fl, "exclude")
}

// worstDayFlags adds the flags that restore and recover share.
func (f *restoreFlags) worstDayFlags(c *cobra.Command) {
	fl := c.Flags()
	fl.StringArrayVar(&f.first, "first", nil, "restore what matches this pattern before the rest; repeat in order of importance")
	fl.BoolVar(&f.options.Partial, "partial", false, "also write damaged files, with zeros where data is missing, and list the byte ranges")
	fl.StringVar(&f.report, "report", "", "write the state of every file to this file, as JSON lines")
}

// read checks the flags.
func (f *restoreFlags) read(arg string) error {
	o := &f.options
	if o.Target == "" {
		return usagef("--target is needed: the folder to restore into")
	}
	if err := needPath(arg); err != nil {
		return err
	}
	if f.allHosts && typed.Ref(arg) != catalog.Latest {
		return usagef("--all-hosts works only with latest, not with %q", arg)
	}
	if f.allHosts && o.Delete {
		return usagef("--delete cannot be used with --all-hosts: sources of one host share a folder")
	}
	var err error
	if o.Overwrite, err = snapshot.ParseOverwrite(f.overwrite); err != nil {
		return usage(err)
	}
	if o.Include, err = fromTop(f.include, f.moreInclude.folded...); err == nil {
		o.Exclude, err = fromTop(f.exclude, f.moreExclude.folded...)
	}
	if f.report != "" && o.DryRun {
		return usagef("--report cannot be used with --dry-run, which writes nothing")
	}
	if err != nil {
		return usage(err)
	}
	if err := f.readRewind(arg); err != nil {
		return err
	}
	return f.readFirst()
}

// fromTop compiles patterns of a restore: ./photos is what lies directly in the target. Folded ones ignore case.
func fromTop(patterns []string, folded ...string) (*snapshot.Matcher, error) {
	var out []string
	for _, p := range slices.Concat(patterns, folded) {
		out = append(out, snapshot.PatternFrom("/", p))
	}
	return snapshot.NewMatcher(out[:len(patterns)], out[len(patterns):])
}

func (a *app) restore(ctx context.Context, arg string, f restoreFlags) error {
	s, st, err := a.syncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if len(st.Silent) > 0 {
		a.say("%s", hangs(st.Silent))
	}
	return a.restoreIn(ctx, s, st, arg, f)
}

// restoreIn restores from the network of an open vault.
func (a *app) restoreIn(ctx context.Context, s *vault.Session, st poll.Standing, arg string, f restoreFlags) error {
	if err := f.setTime(s.Options.Now()); err != nil { // by the members' clocks
		return err
	}
	src := restoreSource{checkChunk: s.Content.CheckChunk, network: s, standing: st, opened: s.Catalog.WarnEmptied}
	src.read = func(ctx context.Context, snap catalog.Snapshot, count *object.Counters) (snapshotData, error) {
		return s.Catalog.Read(ctx, snap, count)
	}
	return a.restoreFrom(src, f, func(r *restoring) error {
		if err := r.undoDeletion(ctx, s, arg); err != nil {
			return err
		}
		if len(f.passes) > 0 { // before anything is called ready
			r.tellTrashed(ctx, s, arg)
		} else {
			defer r.tellTrashed(ctx, s, arg)
		}
		if f.allHosts {
			return r.everything(ctx, s)
		}
		return r.named(ctx, s, arg)
	})
}

func (r *restoring) named(ctx context.Context, s *vault.Session, arg string) error {
	ref, sub := splitRef(arg)
	snap, err := toRead(ctx, s, ref, sub, r.flags.filter)
	if err != nil {
		return err
	}
	if !r.json {
		r.printf("%s\n", whose(snap))
	}
	if ref == catalog.Latest && (sub == "/" || !snap.Holds(sub)) && len(r.flags.filter.Paths) == 0 {
		r.tellOthers(ctx, s, snap)
	}
	r.end.lacks = ref == catalog.Latest && snap.Info.EmptiedIn(sub, r.flags.options)
	return r.single(ctx, snap, sub)
}

// whose says which device made a snapshot, and when. The host is what the device says.
func whose(snap catalog.Snapshot) string {
	return fmt.Sprintf("snapshot %s of device %s, host %s, made at %s", snap.ID()[:8], snap.Device, snap.Info.Host, snap.When().Format(time.DateTime))
}

// everything restores the newest snapshot of every host and source.
func (r *restoring) everything(ctx context.Context, s *vault.Session) error {
	if !s.Rights().CanRead() {
		return errMayNotRead()
	}
	hosts, err := s.Catalog.AllHosts(ctx, r.flags.filter)
	if err != nil {
		return err
	}
	tellUnmatchedFilter(ctx, s, r.flags.filter, r.warn)
	defer r.tellLeftOut(ctx, s, hosts)
	return r.hosts(ctx, hosts)
}
