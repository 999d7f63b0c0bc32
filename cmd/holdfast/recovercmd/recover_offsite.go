package recovercmd

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/bucket/roots"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/recovery/disks"
	"holdfast/recovery/download"
	"holdfast/recovery/offline"
	"holdfast/recovery/room"
	"holdfast/vault/buckets/buckettree"
	"holdfast/vault/catalog"
)

// This file holds recover --offsite. It downloads what a recovery from disks needs, and is one from then on.

// errPlanned ends a dry run.
var errPlanned = errors.New("the download is planned")

func (f *offlineFlags) offsiteFlags(c *cobra.Command) {
	c.Long += "\n\nWith --offsite it reads an off-site copy, and takes the flags of --offline. From a friend or a bucket it downloads\n" +
		"only what is needed, says first how much that is, and continues after an interruption. Delete markers\n" +
		"and junk versions are ignored. --list shows when the provider received what, and --as-of leaves out an\n" +
		"intruder's uploads. With --copy-to and no --target it downloads the whole copy. To look for a file,\n" +
		"give holdfast ls or holdfast find the same --offsite, --key-file and --phrase-file."
	c.Example += "\n  holdfast recover --offsite s3:https://s3.example.com/shop-copy --key-file read.key --phrase-file kit.txt --list" +
		"\n  holdfast recover --offsite /media/usb-monday --phrase-file kit.txt --target /srv/restore" +
		"\n  holdfast recover --offsite /media/usb-monday --phrase-file kit.txt --snapshot latest:/srv/shop/prices.csv --target back"
	f.offsite.Add(c.Flags(), "offsite", "read the off-site copy at this `address`: a friend's, his read-only line, a folder, or s3:https://HOST/BUCKET")
	f.offsite.AddAsOf(c.Flags())
	f.offsite.AddBranch(c.Flags())
	f.offsite.AddNoRoomCheck(c.Flags())
	c.Flags().BoolVarP(&f.dry, "dry-run", "n", false, "with --offsite: download only the ledger and the metadata, and say how much the rest takes")
}

// onlyDownloads reports whether the whole copy is to be downloaded, and nothing restored.
func (f offlineFlags) onlyDownloads() bool {
	return f.copyTo != "" && f.restore.Options.Target+f.snapshot+f.bucket == "" && !f.list && !f.objects
}

func (f *offlineFlags) checkOffsite() error {
	switch {
	case f.offline || len(f.from)+len(f.store) > 0:
		return exit.Usagef("--offsite cannot be used with --offline, --from or --store")
	case len(f.guardians) > 0:
		return exit.Usagef("--guardian needs the network; with --offsite, give each share with --share")
	case len(f.bootstrap) > 0 || f.name+f.pointer != "":
		return exit.Usagef("--bootstrap, --pointer and --name cannot be used with --offsite, which asks no node and makes no profile")
	case f.onlyDownloads():
		return f.check()
	case !f.list && f.restore.Options.Target == "":
		return exit.Usagef("--offsite needs --target DIR to restore, --list to look, or --copy-to DIR to download everything")
	}
	return f.checkRestore()
}

func recoverOffsite(ctx context.Context, a *cli.App, args []string, f offlineFlags) error {
	if err := f.checkOffsite(); err != nil {
		return err
	}
	d, key, ctx, err := openCopy(ctx, a, args, f)
	if err != nil {
		return err
	}
	c := d.offsite
	defer c.Close()
	if err = d.recoverCopy(ctx, key, f); errors.Is(err, errPlanned) {
		a.Say("nothing was restored; next: run the same command without --dry-run")
		return nil
	}
	if err == nil && !c.IsInPlace() && !f.list && !f.onlyDownloads() {
		a.Say("the download stays in %s for further restores; delete it afterwards", cli.FileName(c.Dir))
	}
	f.plan.printNext(d.withOtherBranch(f.copySteps(c)))
	return c.Explain(err)
}

// openCopy downloads the ledger. It returns what opens the vault, and the context under which that is read.
// The caller closes the copy.
func openCopy(ctx context.Context, a *cli.App, args []string, f offlineFlags) (*deadDisks, offline.Config, context.Context, error) {
	key, err := offlineKey(ctx, a, args, f)
	if err != nil {
		return nil, key, nil, err
	}
	a.Offline, f.offsite.CopyTo = true, f.copyTo
	c, ctx, err := fromcopy.Open(ctx, a, f.offsite, key)
	if err != nil {
		return nil, key, nil, err
	}
	d := &deadDisks{App: a, plan: f.plan, set: c.Disks, damage: &disks.Map{}, offsite: c, unfinished: c.Unfinished, dry: f.dry}
	d.source = f.sourceArgs(c.Named(f.offsite))
	key.Vault, key.Offsite, key.Awaited = c.Vault, true, c.Awaits
	key.Unarrived = c.Unarrived
	return d, key, ctx, nil
}

func (d *deadDisks) recoverCopy(ctx context.Context, cfg offline.Config, f offlineFlags) error {
	if f.onlyDownloads() {
		return d.downloadAll(ctx)
	}
	if err := d.checkApart(f.restore, ""); err != nil {
		return err
	}
	if err := d.openVault(ctx, cfg, f); err != nil {
		return err
	}
	defer d.close()
	err := d.recover(ctx, f)
	isNamed := f.namesSnapshot() || f.offsite.Branch != "" // what is named may be deleted
	if !isNamed && !d.isInterrupted {
		d.offsite.NoteLoss(ctx, err)
	}
	return d.judge(f, err)
}

func (d *deadDisks) openVault(ctx context.Context, cfg offline.Config, f offlineFlags) error {
	if err := d.fetchOrphans(ctx); err != nil {
		return err
	}
	return d.open(ctx, cfg, f)
}

// fetchOrphans downloads what may stand for a lost entry.
func (d *deadDisks) fetchOrphans(ctx context.Context) error {
	cost := d.offsite.CostOf(d.offsite.Orphans())
	if cost.Files == 0 {
		return nil
	}
	if err := d.offsite.Announce(fromcopy.Unentered, cost, 0); err != nil {
		return err
	}
	if d.dry {
		return errPlanned
	}
	return d.offsite.Download(ctx, d.offsite.Orphans())
}

func (d *deadDisks) downloadAll(ctx context.Context) error {
	if err := d.download(ctx, d.offsite.Segments(), download.Cost{}, 0); err != nil {
		return err
	}
	d.Annotatef("the copy is downloaded to %s\n", cli.FileName(d.offsite.Dir))
	d.Say("next: give that folder to --offsite, or to the Python reader's --from")
	return d.unfinished.Err("the download lacks the newest backups")
}

// download announces what a restore needs, and fetches the segments. Ranges, and what that misses, are fetched when they are read.
// With --first, it leaves the fetching to the restore.
func (d *deadDisks) download(ctx context.Context, segments []ident.CID, ranges download.Cost, restored int64) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	cost := d.offsite.CostOf(segments)
	cost.Files, cost.Bytes, cost.InRanges = cost.Files+ranges.Files, cost.Bytes+ranges.Bytes, ranges.Bytes
	if err := d.offsite.Announce(fromcopy.Data, cost, restored); err != nil {
		return err
	}
	if err := d.checkRoom(ctx, cost, restored); err != nil {
		return err
	}
	if d.dry {
		return errPlanned
	}
	if d.early != nil && len(segments) > 0 {
		d.fetch = d.inOrder(*d.early, segments)
		return nil
	}
	return d.offsite.Download(ctx, segments)
}

// checkRoom counts the download together with the files that are made of it.
func (d *deadDisks) checkRoom(ctx context.Context, cost download.Cost, restored int64) error {
	needs := []room.Need{d.offsite.RoomFor(cost)}
	if d.hosts != nil {
		return d.plan.prepare(ctx, d.restoreSource().Source, *d.hosts, needs, d.dry)
	}
	if target := d.plan.flags.restore.Options.Target; restored > 0 {
		needs = append(needs, room.Need{For: restoredFiles, Path: target, Bytes: max(0, restored-room.Taken(target))})
	}
	return d.plan.checkRoom(needs)
}

// fetchSnapshots downloads what is at sub in some snapshots. It does nothing for the disks of nodes.
func (d *deadDisks) fetchSnapshots(ctx context.Context, all []catalog.Snapshot, sub string) error {
	if d.offsite == nil {
		return nil
	}
	d.Prefer(all)
	var needs offline.Needs
	switch {
	case sub != "/", d.hosts == nil && d.areSmall(all):
		d.readLittle()
		end := d.watchSeeking(ctx)
		for _, snap := range all {
			seeker := d.Seek(snap, nil)
			seeker.AddNeeds(ctx, &needs, sub)
			seeker.Close()
		}
		end()
	case d.offsite.IsInPlace(): // the folders need not be read twice
		return d.download(ctx, nil, download.Cost{}, sizeOf(all))
	default:
		if err := d.fetchMetadata(ctx); err != nil {
			return err
		}
		for _, snap := range all {
			d.AddNeeds(ctx, &needs, snap, sub)
		}
	}
	w := wanted{all, sub}
	if d.isOfFiles(w) && len(d.plan.flags.restore.First) > 0 {
		d.early = &w
	}
	whole, ranges := d.offsite.Plan(d.lacking(ctx, &needs, w))
	return d.download(ctx, whole, ranges, needs.Bytes)
}

func (d *deadDisks) fetchMetadata(ctx context.Context) error {
	metadata := d.Metadata()
	if err := d.offsite.Announce("the metadata", d.offsite.CostOf(metadata), 0); err != nil {
		return err
	}
	return d.offsite.Download(ctx, metadata)
}

func sizeOf(all []catalog.Snapshot) (bytes int64) {
	for _, snap := range all {
		bytes += snap.Info.Stats.Bytes
	}
	return bytes
}

// areSmall reports whether whole snapshots are a small part of the copy, as a dump or an object may be.
func (d *deadDisks) areSmall(all []catalog.Snapshot) bool {
	const mostSnapshots, mostFiles, share = 16, 1000, 4
	hasManyFiles := func(s catalog.Snapshot) bool { return s.Info.Stats.Files > mostFiles }
	return len(all) <= mostSnapshots && !slices.ContainsFunc(all, hasManyFiles) && sizeOf(all) < d.offsite.SizeWithout(nil)/share
}

// readLittle makes the command seek its chunks, and take ranges of the copy.
func (d *deadDisks) readLittle() {
	d.isSmall = true
	if d.offsite != nil {
		d.offsite.UseRanges()
	}
}

func (d *deadDisks) watchSeeking(ctx context.Context) (end func()) {
	if d.offsite == nil || d.offsite.IsInPlace() {
		return d.watchReading(ctx).Close
	}
	return d.offsite.Watch(ctx)
}

// fetchChosen downloads the snapshots or objects that the flags choose. The restore reports a choice that fails.
func (d *deadDisks) fetchChosen(ctx context.Context, f offlineFlags) error {
	switch {
	case d.offsite == nil || f.list || f.bucket != "":
		return nil
	case f.objects:
		return d.fetchSnapshots(ctx, d.Objects(), "/")
	case f.snapshot != "":
		snap, sub, err := d.named(f.snapshot)
		if err != nil {
			return err
		}
		return d.fetchSnapshots(ctx, []catalog.Snapshot{snap}, sub)
	}
	choice, err := d.Newest(ctx)
	if err != nil {
		return err
	}
	hosts, err := d.using(ctx, choice.AllHosts)
	if err != nil {
		return err
	}
	d.hosts = &hosts
	return d.fetchSnapshots(ctx, hosts.Snapshots(), "/")
}

// fetchBucket downloads the objects of --bucket.
func (d *deadDisks) fetchBucket(ctx context.Context, t *offline.Table, f offlineFlags) error {
	if d.offsite == nil || f.list {
		return nil
	}
	var needs offline.Needs
	if len(f.restore.First) > 0 && f.bucket != roots.Bucket {
		d.early = &wanted{}
	}
	t.AddNeeds(ctx, &needs, f.bucket, f.which == buckettree.AllVersions)
	return d.download(ctx, needs.Segments(), download.Cost{}, needs.Bytes)
}

func (d *deadDisks) sourceFlag() string {
	if d.offsite != nil {
		return "--offsite ADDRESS"
	}
	return "--offline"
}

// uploadOf says when a snapshot reached the copy; it is empty for the disks of nodes.
func (d *deadDisks) uploadOf(s offline.Snapshot) string {
	if d.offsite == nil {
		return ""
	}
	at := d.offsite.Uploaded(s.Link.CID)
	return prose.Mark(!at.IsZero(), "uploaded "+typed.FormatTime(at))
}

// lostInCopy ends a recovery that the copy lacks data for.
func lostInCopy(err error) error {
	if errors.Is(err, errMissing) {
		err = errors.New("not everything can be restored from this copy; what is missing is listed above")
	}
	return exit.WithRemedy(err, exit.Lost, remedy.Remedy{Text: "try another copy; or choose from --list with --snapshot, or with --as-of before an intruder's uploads"},
		situation.GivingUp("--partial writes what is left of damaged files", nil))
}
