package recovercmd

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"holdfast/bucket/roots"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/ident"
	"holdfast/recovery/offline"
	"holdfast/recovery/settings"
	"holdfast/vault/buckets/buckettree"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
)

// offlineFlags are the flags of a recovery from disks.
type offlineFlags struct {
	*recoverFlags
	offline, list      bool
	searchAll, objects bool
	versions           string
	which              buckettree.Which // of versions
	from               []string
	snapshot, copyTo   string
	bucket, at         string
	time               time.Time // of at
	offsite            fromcopy.Flags
	dry                bool
	inspects           bool // the command is recover missing
}

// withOffline gives the recover command its other source, the disks of dead nodes.
func withOffline(a *cli.App, c *cobra.Command, shared *recoverFlags) *cobra.Command {
	f, online := offlineFlags{recoverFlags: shared}, c.RunE
	c.Long += "\n\nWith --offline it needs no network: it restores from the disks of nodes, which may be old, damaged\n" +
		"and mounted read-only. The same command continues after an interruption, or with more disks.\n" +
		"With --bucket it restores the objects of a bucket as files, with the writes that no commit has yet.\n" +
		"Locked versions that the bucket no longer shows go into the folder %versions.\n" +
		"With --bucket _ipfs it writes each IPFS root as a CAR file."
	c.Example += "\n  holdfast recover --offline --from /mnt/a --from /mnt/b --phrase-file kit.txt --target /srv/restore" +
		"\n  holdfast recover --offline --from /mnt/* --phrase-file kit.txt --bucket photos --target /srv/photos"
	f.sourceFlags(c)
	c.Flags().BoolVar(&f.list, "list", false,
		"with --offline or --offsite: list the snapshots and buckets on the disks, and restore nothing; with --bucket, its locked versions")
	c.Flags().BoolVar(&f.objects, "objects", false, "with --offline or --offsite: restore the objects from put, as files that are named by their CIDs")
	c.Flags().StringVar(&f.versions, "versions", "", snaps.VersionsHelp+" (default: locked)")
	f.offsiteFlags(c)
	f.databaseFlags(c)
	f.plan.source = &f.offsite
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := f.offsite.Check(c.Flags()); err != nil {
			return err
		}
		if err := f.checkDatabase(c); err != nil {
			return err
		}
		if err := f.restore.CheckTarget(a, f.snapshot != "" && f.snapshot != catalog.Latest); err != nil {
			return err
		}
		if f.offsite.Address != "" {
			return recoverOffsite(c.Context(), a, args, f)
		}
		if f.dry {
			return exit.Usagef("--dry-run needs --offsite")
		}
		if f.offline && len(f.guardians) > 0 {
			return exit.Usagef("--guardian needs the network; with --offline, give each share with --share")
		}
		if f.offline {
			f.from = append(f.from, f.store...)
			f.from, args = f.moreDisks(args)
			return recoverOffline(c.Context(), a, args, f)
		}
		if err := f.checkOnline(); err != nil {
			return err
		}
		if err := f.askForPlace(c.Context(), a); err != nil {
			return err
		}
		if f.offsite.Address != "" {
			return recoverOffsite(c.Context(), a, args, f)
		}
		return online(c, args)
	}
	c.AddCommand(recoverMissing(a))
	return c
}

// checkOnline refuses the flags that need disks or a copy.
func (f *offlineFlags) checkOnline() error {
	if len(f.from) > 0 || f.list || f.snapshot+f.copyTo != "" {
		return exit.Usagef("--from, --snapshot, --list and --copy-to need --offline")
	}
	if f.bucket != "" {
		return exit.Usagef("--bucket needs --offline; with a network, recover without --target, and then run: holdfast restore --bucket NAME --target DIR")
	}
	if f.offsite.Branch != "" {
		return exit.Usagef("--branch needs --offsite or --offline")
	}
	if f.searchAll {
		return exit.Usagef("--search-all needs --offline")
	}
	if f.objects || f.versions != "" {
		return exit.Usagef("--objects and --versions need --offline; with a network, recover without --target, and follow its advice")
	}
	return nil
}

// sourceFlags adds the flags that recover and recover missing share.
func (f *offlineFlags) sourceFlags(c *cobra.Command) {
	count := c.Args
	c.Args = func(c *cobra.Command, args []string) error {
		_, vault := f.moreDisks(args)
		return count(c, vault)
	}
	fl := c.Flags()
	fl.BoolVar(&f.offline, "offline", false, "read the disks of nodes, and use no network")
	fl.StringArrayVar(&f.from, "from", nil, "a node's folder or volume, or a folder that contains several; more may follow, as in --from /mnt/*")
	fl.StringVar(&f.copyTo, "copy-to", "", "from disks: first read each disk once, in order, into this folder, then work from the copies; with --offsite: keep the download there")
	fl.BoolVar(&f.searchAll, "search-all", false, "from disks, repair segments that no ledger entry names however long it takes (default: one minute), and try all rotated keys")
	fl.StringVar(&f.snapshot, "snapshot", "", "from disks or a copy, take SNAP[:PATH] or latest:PATH, and not the newest snapshot of every host and source")
	fl.StringVar(&f.bucket, "bucket", "", "from disks, take the objects of this bucket and no snapshot")
	fl.StringVar(&f.at, "at", "", "from disks, take the buckets as they were at this time: '2026-12-10 18:00', or 6h or 3d ago")
}

// moreDisks adds to --from the arguments that a shell makes of --from /mnt/*, and returns the others.
func (f *offlineFlags) moreDisks(args []string) (from, vault []string) {
	from = slices.Clone(f.from)
	for _, arg := range args {
		_, absent := os.Lstat(arg)
		if _, err := ident.ParseCID(arg); err == nil || len(f.from) == 0 || errors.Is(absent, os.ErrNotExist) && !strings.ContainsAny(arg, `/\`) {
			vault = append(vault, arg)
		} else {
			from = append(from, arg)
		}
	}
	return from, vault
}

// namesSnapshot reports whether the user has chosen a snapshot by its ID. Signs of a newer one then do not matter.
func (f offlineFlags) namesSnapshot() bool {
	ref, _ := snaps.SplitRef(f.snapshot)
	return f.snapshot != "" && ref != catalog.Latest
}

// check reads the flags before any disk is.
func (f *offlineFlags) check() error {
	if err := f.checkBucket(); err != nil {
		return err
	}
	ref, sub := snaps.SplitRef(f.snapshot)
	switch {
	case len(f.from) == 0 && f.offsite.Address == "":
		return exit.Usagef("--from is needed: a node's folder or volume; repeat it for each disk")
	case len(f.bootstrap) > 0 || f.name+f.pointer != "":
		return exit.Usagef("--bootstrap, --pointer and --name cannot be used with --offline, which uses no network and makes no profile")
	case ref == catalog.Latest && sub == "/":
		f.snapshot = ""
	}
	return snaps.NeedPath(f.snapshot)
}

func (f *offlineFlags) checkRestore() error {
	if err := f.check(); err != nil {
		return err
	}
	if f.list && f.restore.Options.Target != "" {
		return exit.Usagef("--list cannot be used with --target")
	}
	if f.list && f.snapshot != "" {
		return exit.WithHint(errors.New("--list cannot be used with --snapshot"), exit.Usage,
			"to list its files, run: "+commandOf([]string{"ls", f.snapshot}, f.sourceArgs(f.offsite.Address)))
	}
	if f.list && f.bucket != "" && f.at != "" {
		return exit.Usagef("--list --bucket shows the locked versions of any time, and cannot be used with --at")
	}
	if f.objects && (f.list || f.snapshot+f.bucket != "") {
		return exit.Usagef("--objects cannot be used with --list, --snapshot or --bucket")
	}
	takesAllHosts := !f.objects && f.snapshot+f.bucket == ""
	if len(f.plan.accepted) > 0 && !takesAllHosts {
		return exit.Usagef("--put-back cannot be used with --snapshot, --bucket or --objects")
	}
	if len(f.restore.Named) > 0 && !takesAllHosts {
		return exit.Usagef("--use-snapshot cannot be used with --snapshot, --bucket or --objects")
	}
	if f.list {
		return nil
	}
	f.restore.ReportAll = f.snapshot+f.bucket == "" // else the target holds the snapshot's own names
	return f.restore.Read(catalog.Latest)
}

func recoverOffline(ctx context.Context, a *cli.App, args []string, f offlineFlags) error {
	if err := f.checkRestore(); err != nil {
		return err
	}
	d, err := openDisks(ctx, a, args, f)
	if err != nil {
		return err
	}
	defer d.close()
	err = d.judge(f, d.recover(ctx, f))
	f.plan.printNext(f.plan.newVaultSteps())
	return err
}

// judge adds to a result what the copy as a whole lacks, or has in another branch.
func (d *deadDisks) judge(f offlineFlags, err error) error {
	return d.judgeUnfinished(f, d.judgeBranches(f, err))
}

// restored returns the words for what the command does with the data that is there.
func (f offlineFlags) restored() string {
	if f.inspects {
		return "can be restored"
	}
	return "is restored"
}

// recover does what the flags ask for.
func (d *deadDisks) recover(ctx context.Context, f offlineFlags) error {
	if !f.list && !f.namesSnapshot() {
		d.passOverArriving()
	}
	d.Narrow(f.restore.Filter(time.Now()))
	if f.takesDatabase() {
		return d.restoreDatabase(ctx, f.restore.Database)
	}
	if f.bucket == "" && !f.objects {
		d.tellDatabases(ctx, f)
	}
	if err := d.fetchChosen(ctx, f); err != nil {
		return err
	}
	switch {
	case f.list && f.bucket != "":
		return d.withBucket(ctx, f, func(t *offline.Table) error { return d.listLocked(ctx, t, f.bucket) })
	case f.list:
		return d.printList(ctx, f.time)
	case f.objects:
		return d.restoreObjects(ctx, f.restore.Options.Target)
	case f.bucket == roots.Bucket:
		return d.withBucket(ctx, f, func(t *offline.Table) error { return d.restoreRoots(ctx, t, f) })
	case f.bucket != "":
		return d.withBucket(ctx, f, func(t *offline.Table) error { return d.restoreBucket(ctx, t, f) })
	}
	src := d.restoreSource()
	src.Opened = func(snap catalog.Snapshot) { d.tellProof(ctx, snap, "/") }
	src.Typed = f.snapshot
	src.Machines = sync.OnceValue(func() []settings.Machine { return settings.OfDisks(d.Vault) })
	var incomplete []catalog.Snapshot
	src.Lacking = func(snap catalog.Snapshot) { incomplete = append(incomplete, snap) }
	err := restoring.RestoreFrom(d.App, src, f.restore, func(r *restoring.Restoring) error {
		if f.snapshot != "" {
			return d.restoreNamed(ctx, r, f.snapshot)
		}
		return d.restoreNewest(ctx, r)
	})
	d.planBuckets(ctx)
	if err == nil && f.snapshot == "" && len(d.unfinished.Earlier) > 0 {
		d.plan.keepAll() // the old paths stay free for what the earlier vault has, and no next step builds on these files
		return nil
	}
	if err == nil || ctx.Err() != nil || exit.Explain(err).Exit != exit.Lost {
		return f.plan.finish(ctx, err, src.Machines)
	}
	return d.lost(ctx, incomplete, errMissing)
}

func (d *deadDisks) restoreSource() (src restoring.RestoreSource) {
	if h, err := cli.Home(); err == nil { // a rescue system may have none
		src.Home = h
	}
	src.Check, src.Keys, src.Fetch = d.CheckChunk, d.ChunkKeys(), d.fetch
	src.Losses, src.Snapshots = d.Examiner().Losses, d.standingSnapshots
	src.Read = func(_ context.Context, snap catalog.Snapshot, count *object.Counters) (catalog.Data, error) {
		if d.isSmall {
			return d.Seek(snap, count), nil
		}
		return d.ReadSnapshot(snap, count), nil
	}
	return src
}

// standingSnapshots returns the snapshots that were neither abandoned nor deleted.
func (d *deadDisks) standingSnapshots(context.Context) (all []catalog.Snapshot) {
	for _, s := range d.Listed() {
		if !s.Abandoned && !s.Released {
			all = append(all, s.Snapshot)
		}
	}
	return all
}

func (d *deadDisks) restoreNamed(ctx context.Context, r *restoring.Restoring, arg string) error {
	snap, sub, err := d.named(arg)
	if err != nil {
		return err
	}
	r.Annotatef("%s\n", restoring.Whose(snap))
	d.tellProof(ctx, snap, sub)
	ref, _ := snaps.SplitRef(arg)
	if ref == catalog.Latest {
		for _, doubt := range d.doubtsOfLatest(snap, catalog.Filter{Holds: sub}) {
			r.Run.Lose(catalog.Snapshot{}, doubt)
		}
	}
	if err := r.Single(ctx, snap, sub, ref == catalog.Latest); err != nil || ref != catalog.Latest || r.Run.Outcome().Lost {
		return d.NotInside(ctx, err, snap, sub)
	}
	return d.unsearched()
}

func (d *deadDisks) restoreNewest(ctx context.Context, r *restoring.Restoring) error {
	choice, err := d.newest(ctx, false)
	for _, snap := range choice.Lost {
		r.Run.Lose(snap.Snapshot, errSnapshotLost(snap))
	}
	for _, gap := range d.gapsOf(choice) {
		r.Run.Lose(catalog.Snapshot{}, gap)
	}
	if errors.Is(err, object.ErrLost) {
		r.Run.Lose(catalog.Snapshot{}, err)
	}
	if err != nil {
		return err
	}
	hosts, err := d.using(ctx, choice.AllHosts)
	if err != nil {
		return err
	}
	if err := r.Hosts(ctx, hosts); err != nil || r.Run.Outcome().Lost {
		return err // the advice for a loss covers permissions
	}
	return d.unsearched()
}
