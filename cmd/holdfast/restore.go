package main

import (
	"context"
	"fmt"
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
}

func restoreCommand(a *app) *cobra.Command {
	var f restoreFlags
	c := &cobra.Command{
		Use: "restore SNAP[:PATH] --target DIR", Short: "write a snapshot's files into a folder", GroupID: groupRecovery, Args: exactly(1),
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
			"for them. --dry-run lists what would be removed.",
		Example: "  holdfast restore latest --target /srv/restore\n  holdfast restore 9e07c1aa:/srv/shop --target /srv/shop --verify\n" +
			"  holdfast restore latest --all-hosts --target /srv/restore",
		RunE: func(c *cobra.Command, args []string) error {
			f.chosen = c.Flags().Changed("overwrite")
			if err := f.read(args[0]); err != nil {
				return err
			}
			return a.restore(c.Context(), args[0], f)
		},
	}
	filterFlags(c, &f.filter)
	a.lineFlags(c)
	fl, o := c.Flags(), &f.options
	fl.StringVar(&o.Target, "target", "", "the folder to restore into")
	fl.StringArrayVar(&f.include, "include", nil, "restore only what matches this pattern, beginning at PATH")
	fl.StringArrayVar(&f.exclude, "exclude", nil, "skip what matches this pattern, beginning at PATH")
	fl.BoolVarP(&o.DryRun, "dry-run", "n", false, "show what would be done, without writing anything")
	fl.StringVar(&f.overwrite, "overwrite", "if-changed", "when to replace an existing file: if-changed, if-newer (the snapshot's is newer), always or never")
	fl.BoolVar(&o.Delete, "delete", false, "remove what is in restored folders and not in the snapshot")
	fl.BoolVar(&o.NumericIDs, "numeric-ids", false, "restore owners by their numbers, not by their names")
	fl.BoolVar(&f.allHosts, "all-hosts", false, "with latest: the newest snapshot of every host and source, in DIR/HOST")
	fl.BoolVar(&o.Verify, "verify", false, "read every restored file again and compare")
	return c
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
	if o.Include, err = fromTop(f.include); err == nil {
		o.Exclude, err = fromTop(f.exclude)
	}
	if err != nil {
		return usage(err)
	}
	return nil
}

// fromTop compiles patterns of a restore: ./photos is what lies directly in the target.
func fromTop(patterns []string) (*snapshot.Matcher, error) {
	var out []string
	for _, p := range patterns {
		out = append(out, snapshot.PatternFrom("/", p))
	}
	return snapshot.NewMatcher(out, nil)
}

// restoring is one restore command.
type restoring struct {
	*app
	flags    restoreFlags
	session  *vault.Session
	standing poll.Standing
	end      restoreEnd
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
	r := restoring{app: a, flags: f, session: s, standing: st}
	r.flags.options.Progress = r.event(f.options.DryRun)
	if f.allHosts {
		err = r.everything(ctx)
	} else {
		err = r.named(ctx, arg)
	}
	if err == nil {
		err = r.tellUnmatched()
	}
	if err != nil {
		return err
	}
	return r.end.err()
}

func (r *restoring) named(ctx context.Context, arg string) error {
	ref, sub := splitRef(arg)
	snap, err := toRead(ctx, r.session, ref, sub, r.flags.filter)
	if err != nil {
		return err
	}
	if !r.json {
		r.printf("%s\n", whose(snap))
	}
	if ref == catalog.Latest && (sub == "/" || !snap.Holds(sub)) && len(r.flags.filter.Paths) == 0 {
		r.tellOthers(ctx, r.session, snap)
	}
	r.end.lacks = ref == catalog.Latest && snap.Info.EmptiedIn(sub, r.flags.options)
	return r.one(ctx, snap, sub, r.flags.options)
}

// whose says which device made a snapshot, and when. The host is what the device says.
func whose(snap catalog.Snapshot) string {
	return fmt.Sprintf("snapshot %s of device %s, host %s, made at %s", snap.ID()[:8], snap.Device, snap.Info.Host, snap.Link.Time.Format(time.DateTime))
}

// one restores a snapshot, or what is in sub.
func (r *restoring) one(ctx context.Context, snap catalog.Snapshot, sub string, o snapshot.RestoreOptions) error {
	start := time.Now()
	if err := snap.Info.CheckDelete(); o.Delete && err != nil {
		return withHint(fmt.Errorf("--delete cannot be used with snapshot %.8s: %w", snap.ID(), err), exitUsage,
			"restore without --delete, or choose another snapshot: holdfast snapshots")
	}
	count, files := &object.Counters{}, &snapshot.Counters{}
	v, err := r.session.Catalog.Read(ctx, snap, count)
	if err != nil {
		return err
	}
	defer v.Close()
	o.Check, o.Sync = r.session.Content.CheckChunk, true
	o = snap.Info.Limit(o)
	if o.Overwrite, err = r.askNewer(ctx, snapshot.Restorer{Source: v, Options: o}, snap.Info.Root, sub); err != nil {
		return notInside(err, snap)
	}
	o.Counters = files
	allFiles, total, measured := extent(ctx, v, snap, sub, o)
	defer measured()
	bars := r.watch(ctx, []stage{{"fetch", files.Passed, total}},
		func() map[string]any {
			return map[string]any{"files_restored": files.Files.Load(), "total_files": allFiles()}
		})
	bars.over(r.session, r.standing.Silent...)
	restorer := snapshot.Restorer{Source: v, Options: o}
	sum, err := restorer.Restore(ctx, snap.Info.Root, sub)
	bars.close()
	r.printFailures(sum)
	r.end.add(sum)
	if err != nil {
		return notInside(err, snap)
	}
	if len(o.Include.Unmatched()) > 0 && sum.Files+sum.Dirs+sum.Others+sum.Skipped+sum.Failed == 0 {
		return nil // tellUnmatched has the word
	}
	r.tellUnread(snap, sub, o)
	r.tellLink(snap, sub, sum.Link)
	r.printRestore(restored{snap, sum, count, o.DryRun, time.Since(start)})
	return nil
}

// everything restores the newest snapshot of every host and source.
func (r *restoring) everything(ctx context.Context) error {
	if !r.session.Rights().CanRead() {
		return errMayNotRead()
	}
	hosts, err := r.session.Catalog.AllHosts(ctx, r.flags.filter)
	if err != nil {
		return err
	}
	tellUnmatchedFilter(ctx, r.session, r.flags.filter, r.warn)
	for _, snap := range hosts.Closed {
		r.warn("not restored: the last snapshot of device %s, %.8s, cannot be opened on this machine: %v", snap.Device, snap.ID(), snap.Closed)
		r.end.failed++
	}
	for _, snap := range hosts.Unfinished {
		r.warn("not restored: a backup of host %s, %s, was never finished; its partial snapshot is %.8s", snap.Info.Host, sourceText(snap), snap.ID())
		r.end.failed++
	}
	return hosts.Restore(ctx, r.flags.options, r.warn, func(snap catalog.Snapshot, o snapshot.RestoreOptions) error {
		if !r.json {
			r.printf("%s: %s\n", fileName(o.Target), whose(snap))
		}
		r.session.Catalog.WarnEmptied(snap)
		r.end.lacks = r.end.lacks || snap.Info.EmptiedIn("/", o)
		return r.one(ctx, snap, "/", o)
	})
}
