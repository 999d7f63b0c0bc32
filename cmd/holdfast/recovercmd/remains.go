package recovercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/recovery/offline"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// This file lets ls and find read what a recovery reads.

// Remains is the flags of ls or find that name an off-site copy, or disks.
type Remains struct {
	app   *cli.App
	flags offlineFlags
}

// NewRemains returns the flags for one command.
func NewRemains(a *cli.App) *Remains {
	return &Remains{a, offlineFlags{recoverFlags: &recoverFlags{plan: &plan{App: a}}}}
}

// AddFlags implements snaps.Remains.
func (r *Remains) AddFlags(c *cobra.Command) {
	f, fl := &r.flags, c.Flags()
	f.offsite.Add(fl, "offsite", "read the off-site copy at this `address`, with the kit and without the vault's nodes")
	f.offsite.AddAsOf(fl)
	f.offsite.AddBranch(fl)
	fl.StringArrayVar(&f.from, "from", nil, "read the disk of a dead node in this `folder`, with the kit; repeat for each")
	fl.StringVar(&f.phrase, "phrase-file", "", "with --offsite or --from: `file` with the recovery kit or the 24 words; - for standard input")
	fl.StringArrayVar(&f.shares, "share", nil, "with --offsite or --from: a guardian's share or key `file`; repeat for each guardian")
}

// Read implements snaps.Remains.
func (r *Remains) Read(c *cobra.Command, use func(context.Context, snaps.Found) error) error {
	f, ctx := r.flags, c.Context()
	if err := f.offsite.Check(c.Flags()); err != nil {
		return err
	}
	isCopy, isDisks := f.offsite.Address != "", len(f.from) > 0
	switch {
	case isCopy && isDisks:
		return exit.Usagef("--offsite cannot be used with --from")
	case isCopy || isDisks:
	case f.phrase+f.offsite.Branch != "" || len(f.shares) > 0:
		return exit.Usagef("--phrase-file, --share and --branch need --offsite or --from")
	default:
		return use(ctx, nil)
	}
	if c.Flags().Changed("bucket") {
		return exit.Usagef("--bucket needs the vault's nodes; from a copy or from disks, holdfast recover --bucket NAME restores it")
	}
	return r.read(ctx, use)
}

// read keeps standard output for the listing. What a recovery prints there goes to standard error.
func (r *Remains) read(ctx context.Context, use func(context.Context, snaps.Found) error) (err error) {
	a, f, endAside := r.app, r.flags, r.app.Aside()
	defer endAside()
	var d *deadDisks
	if f.offsite.Address == "" {
		if d, err = openDisks(ctx, a, r.vault(), f); err != nil {
			return err
		}
	} else {
		var key offline.Config
		if d, key, ctx, err = openCopy(ctx, a, r.vault(), f); err != nil {
			return err
		}
		defer d.offsite.Close()
		defer func() { err = d.offsite.Explain(err) }()
		if err := d.openVault(ctx, key, f); err != nil {
			return err
		}
	}
	defer d.close()
	endAside()
	d.readLittle()
	d.passOverArriving()
	if err = use(ctx, d); err != nil && exit.Explain(err).Exit == exit.Lost {
		return exit.WithRemedy(err, exit.Lost, remedy.Stepf("try another copy, more disks, or another snapshot; to list them, run: %v", d.Hints.Listing))
	}
	return cmp.Or(err, d.doubt)
}

// vault returns the argument of recover, for a secret that opens several vaults. Here it is --vault.
func (r *Remains) vault() []string {
	if _, err := ident.ParseCID(r.app.Vault); err != nil {
		return nil
	}
	return []string{r.app.Vault}
}

// Resolve implements snaps.Found.
func (d *deadDisks) Resolve(ctx context.Context, ref string, f catalog.Filter) (catalog.Snapshot, error) {
	d.warnOfTags(f)
	ref = typed.Ref(ref)
	snap, err := d.resolve(ref, f)
	if err != nil {
		return snap, err
	}
	d.tellProof(ctx, snap, cmp.Or(f.Holds, "/"))
	if ref != catalog.Latest {
		return snap, nil
	}
	_, choice, _ := d.Latest(f) // resolve has succeeded
	d.tellPassed(choice)
	d.noteDoubts(d.doubtsOf(choice, snap))
	if others := len(choice.Snapshots()) - 1; others > 0 && !snap.Holds(snap.SpellBySources(f.Holds)) {
		d.Say("this is the latest of %s; the vault also holds %s, and a path chooses among them", snaps.SourceText(snap), prose.Plural(others, "other source"))
	}
	return snap, nil
}

// Candidates implements snaps.Found.
func (d *deadDisks) Candidates(f catalog.Filter) []catalog.Snapshot {
	d.warnOfTags(f)
	_, choice, _ := d.Latest(f) // a search needs no latest snapshot
	d.tellPassed(choice)
	d.noteDoubts(d.absentOf(choice))
	if d.HasBuckets() {
		d.Warn("the vault's buckets were not searched; %v restores one; to list them, run: %v", remedy.Command{"recover", "--bucket", "NAME"}, d.Hints.Listing)
	}
	return catalog.Matching(d.Kept(), f)
}

// noteDoubts warns of the signs of absent snapshots. After its listing, the command fails where a recovery would.
func (d *deadDisks) noteDoubts(signs []error) {
	for _, sign := range signs {
		d.Warn("%v", sign)
	}
	const lacks = "the result may lack files"
	d.doubt = cmp.Or(d.unfinished.Err(lacks), d.unsearched())
	switch {
	case slices.ContainsFunc(d.LaterElsewhere(), func(s offline.Snapshot) bool { return !s.IsBucketCommit() }):
		d.doubt = exit.WithHint(errors.New(lacks+": another branch has later data"), exit.Lost, "choose one of the branches above with --branch ID")
	case len(signs) > 0:
		d.doubt = exit.WithRemedy(errors.New(lacks+": snapshots seem to be missing"), exit.Lost,
			remedy.Stepf("try another copy or more disks; to list the snapshots that are here, run: %v", d.Hints.Listing))
	}
}

// HasDoubt implements snaps.Found.
func (d *deadDisks) HasDoubt() bool { return d.doubt != nil }

func (d *deadDisks) warnOfTags(f catalog.Filter) {
	if len(f.Tags) > 0 && slices.ContainsFunc(d.Snapshots, offline.Snapshot.IsTagRecord) {
		d.Warn("here --tag matches the tags that a snapshot was made with, and not later changes")
	}
}

// Open implements snaps.Found.
func (d *deadDisks) Open(ctx context.Context, snap catalog.Snapshot, at string) catalog.Data {
	seeker := d.Seek(snap, nil)
	if at != "/" && !d.JSON { // its status lines would be among the entries
		defer d.watchSeeking(ctx)()
	}
	seeker.Enter(ctx, at)
	return seeker
}

// NotInside implements snaps.Found. Its hint lists the last folder on the path that the snapshot has.
func (d *deadDisks) NotInside(ctx context.Context, err error, snap catalog.Snapshot, at string) error {
	if !errors.Is(err, snapshot.ErrNotFound) || snap.Bucket != "" {
		return err
	}
	seeker, id := d.Seek(snap, nil), snap.ID()[:8]
	defer seeker.Close()
	return exit.WithHint(err, exit.Failed, fmt.Sprintf("snapshot %s holds %s; give the full path; to list its files, run: %s",
		id, snaps.SourceText(snap), commandOf([]string{"ls", id, seeker.Enter(ctx, at)}, d.source)))
}

// sourceArgs returns the flags that name the copy at an address, or else the disks, and the secret.
func (f offlineFlags) sourceArgs(address string) []string {
	from := f.from
	if f.copyTo != "" && address == "" { // the disks may be failing
		from = []string{f.copyTo}
	}
	return slices.Concat(repeated("--offsite", address), repeated("--from", from...), repeated("--key-file", f.offsite.KeyFile),
		repeated("--call-at", f.offsite.CallAt), repeated("--as-of", f.offsite.AsOf), repeated("--branch", f.offsite.Branch),
		repeated("--phrase-file", f.phrase), repeated("--share", f.shares...))
}

// listCommand returns the command that lists the snapshots.
func (d *deadDisks) listCommand() remedy.Command {
	return remedy.Command{"recover", "--list"}.WithIf(d.offsite == nil, "--offline").With(d.source...)
}
