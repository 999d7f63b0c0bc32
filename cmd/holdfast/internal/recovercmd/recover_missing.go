package recovercmd

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/progress"
	"holdfast/cmd/holdfast/internal/restorecmd"
	"holdfast/cmd/holdfast/internal/snaps"
	"holdfast/internal/format/prose"
	"holdfast/internal/format/terms"
	"holdfast/internal/vault/datakind"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/offline"
	"holdfast/vault/snapshot"
)

var errMissing = errors.New("not everything can be restored from these disks; what is missing is listed above")

func recoverMissing(a *cli.App) *cobra.Command {
	f, readData := offlineFlags{recoverFlags: &recoverFlags{plan: &plan{App: a}}}, false
	c := &cobra.Command{
		Use: "missing [VAULT] --from DIR... --phrase-file FILE | --share FILE --share FILE", Short: "list what some disks lack, and which operators' disks would help", Args: cli.Between(0, 1),
		Long: "Lists the paths that recover --offline cannot restore from these disks, and the operators who were\n" +
			"given the missing shards. It restores no file and uses no network. It reads the folders of the snapshots\n" +
			"and counts shard files; only --read-data also finds damage that no earlier run has met.\n" +
			"With --bucket it reads and verifies all objects of that bucket.",
		Example: "  holdfast recover missing --from /mnt/a --from /mnt/b --phrase-file kit.txt",
		RunE: func(c *cobra.Command, args []string) error {
			f.from, args = f.moreDisks(args)
			if err := f.check(); err != nil {
				return err
			}
			d, err := openDisks(c.Context(), a, args, f)
			if err != nil {
				return err
			}
			defer d.close()
			if ctx := c.Context(); f.bucket != "" {
				err = d.withBucket(ctx, f, func(t *offline.Table) error { return d.inspectBucket(ctx, t, f.bucket) })
			} else {
				err = d.missing(ctx, f.snapshot, readData)
			}
			return a.Written(err, "free disk space and run the same command again")
		},
	}
	f.sourceFlags(c)
	fl := c.Flags()
	fl.StringVar(&f.phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
	fl.StringArrayVar(&f.shares, "share", nil, "a guardian's share or key file; repeat for each guardian; - for standard input")
	fl.BoolVar(&readData, "read-data", false, "read and verify all data")
	fl.String("target", "", "ignored, so that the flags of recover --offline can be repeated")
	return c
}

func (d *deadDisks) missing(ctx context.Context, named string, readData bool) error {
	todo, err := d.toInspect(ctx, named)
	if errors.Is(err, object.ErrLost) {
		return d.lost(ctx, nil, err)
	}
	if err != nil {
		return err
	}
	var incomplete []catalog.Snapshot
	for _, snap := range todo.snaps {
		whole, err := d.inspect(ctx, snap, todo.sub, readData)
		if err != nil {
			return d.NotInside(ctx, err, snap, todo.sub)
		}
		if todo.lost = todo.lost || !whole; !whole && snap.Kind() == datakind.Snapshots { // an object has no earlier snapshot
			incomplete = append(incomplete, snap)
		}
	}
	if todo.lost {
		return d.lost(ctx, incomplete, errMissing)
	}
	if err := d.unsearched(); err != nil && named == "" {
		return err
	}
	if named == "" && d.HasBuckets() {
		d.Say("in the snapshots and objects from put, %s; --bucket NAME inspects a bucket", todo.verdict(readData, d.ErrTerms))
	} else {
		d.Say("%s", todo.verdict(readData, d.ErrTerms))
	}
	if f := d.Findings; named == "" && f.Damaged+f.Unexplained+f.Unclaimed > 0 {
		d.Warn("this holds only for the snapshots above; the disks show signs of others that cannot be read")
	}
	return nil
}

// recoverable is what a recovery from disks would restore.
type recoverable struct {
	snaps      []catalog.Snapshot
	sub        string
	lost       bool // the disks may lack the newest snapshot of a source
	unfinished int  // sources that have only a partial snapshot
}

// verdict is the last line if the inspection finds no loss.
func (r recoverable) verdict(readData bool, choice terms.Choice) string {
	switch {
	case r.unfinished > 0:
		return "the finished snapshots lack no " + choice.Of("shard", "piece") + ", but a recovery leaves out " + prose.Plural(r.unfinished, "unfinished source") + "; --snapshot takes a partial snapshot"
	case readData:
		return "nothing is missing; all data was read and verified"
	}
	return "no " + choice.Of("shard", "piece") + " is missing; the files' data was not read, and --read-data verifies it"
}

func (d *deadDisks) toInspect(ctx context.Context, named string) (recoverable, error) {
	if named != "" {
		snap, sub, err := d.named(named)
		return recoverable{snaps: []catalog.Snapshot{snap}, sub: sub}, err
	}
	c, err := d.newest(ctx, true)
	for _, s := range c.Lost {
		d.Warn("%v", errSnapshotLost(s))
	}
	for _, s := range c.AfterGap {
		d.Warn("%v", errGap(s))
	}
	if c.Newer.Any() {
		d.Warn("%v", errNewer(c.Newer))
	}
	for _, s := range c.Closed {
		d.Warn("%v", errSnapshotLost(d.Describe(s)))
	}
	for _, s := range c.Unfinished {
		d.Warn("not inspected: a backup of host %s, %s, was never finished; its partial snapshot is %.8s", s.Info.Host, snaps.SourceText(s), s.ID())
	}
	return recoverable{slices.Concat(c.Snapshots(), d.Objects()), "/", len(c.Lost)+len(c.AfterGap)+len(c.Closed) > 0 || c.Newer.Any(), len(c.Unfinished)}, err
}

func (d *deadDisks) inspect(ctx context.Context, snap catalog.Snapshot, sub string, readData bool) (whole bool, err error) {
	if !d.JSON {
		d.Printf("%s: %s\n", restorecmd.Whose(snap), snaps.SourceText(snap))
	}
	d.tellProof(snap)
	var passed atomic.Int64
	how := offline.Inspection{ReadData: readData, Passed: func(n int64) { passed.Add(n) }}
	bars := progress.Start(ctx, d.App, []progress.Stage{{Name: "read", Done: passed.Load, Total: func() int64 { return snap.Info.Stats.Bytes }}}, nil)
	how.Found = func(l offline.Loss) error {
		bars.Above(func() { d.printLoss(snap.ID(), l) })
		return nil
	}
	t, err := d.Inspect(ctx, snap, sub, how)
	bars.Close()
	if err == nil {
		d.printTally(inspectedMessage{SnapshotID: snap.ID(), Hostname: snap.Info.Host, Proof: d.Describe(snap).Proof, DataRead: readData}, t)
	}
	return t.Whole(), err
}

// printTally adds the counts to a message that says what was inspected.
func (d *deadDisks) printTally(m inspectedMessage, t offline.Tally) {
	if !d.JSON {
		d.Printf("  %s seen, %s; incomplete: %s, %s\n", prose.Plural(int(t.Files), "file"), prose.FormatSize(t.Bytes), prose.Plural(int(t.LostFiles), "file"), prose.Plural(int(t.LostDirs), "folder"))
		return
	}
	m.TotalFiles, m.TotalBytes, m.FilesMissing, m.DirsMissing, m.BytesMissing = t.Files, t.Bytes, t.LostFiles, t.LostDirs, t.MissingBytes
	d.Emit(m)
}

func (d *deadDisks) printLoss(snapshotID string, l offline.Loss) {
	switch {
	case d.JSON:
		d.Emit(missingMessage{Path: cli.PathOf(l.Path), SnapshotID: snapshotID, Type: l.Type, Size: l.Size, BytesMissing: l.Missing})
	case l.Type == snapshot.Dir:
		d.Printf("  %s: cannot be listed; all of it is missing\n", cli.FileName(l.Path))
	default:
		d.Printf("  %s: lacks %s of %s\n", cli.FileName(l.Path), prose.FormatSize(l.Missing), prose.FormatSize(l.Size))
	}
}
