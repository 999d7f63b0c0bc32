package recovercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/recovery/offline"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/object"
)

var errMissing = errors.New("not everything can be restored from these disks; what is missing is listed above")

const allRead = "nothing is missing; all data was read and verified"

func recoverMissing(a *cli.App) *cobra.Command {
	f, readData := offlineFlags{recoverFlags: &recoverFlags{plan: &plan{App: a}}, inspects: true}, false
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
			return a.Written(d.missing(c.Context(), f, readData), remedy.Stepf("free disk space and run the same command again"))
		},
	}
	f.sourceFlags(c)
	fl := c.Flags()
	f.offsite.AddBranch(fl)
	fl.StringVar(&f.phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
	fl.StringArrayVar(&f.shares, "share", nil, "a guardian's share or key file; repeat for each guardian; - for standard input")
	fl.BoolVar(&readData, "read-data", false, "read and verify all data")
	fl.String("target", "", "ignored, so that the flags of recover --offline can be repeated")
	return c
}

// missing chooses and judges as a recovery with the same flags does.
//
// SPEC: `recover missing` exits with 0 only if the recovery that it describes would find nothing missing.
func (d *deadDisks) missing(ctx context.Context, f offlineFlags, readData bool) error {
	if !f.namesSnapshot() {
		d.passOverArriving()
	}
	if f.bucket != "" {
		err := d.judge(f, d.withBucket(ctx, f, func(t *offline.Table) error { return d.inspectBucket(ctx, t, f.bucket) }))
		if err == nil {
			d.Say("%s", allRead)
		}
		return err
	}
	if err := d.judge(f, d.inspectChosen(ctx, f, readData)); err != nil {
		return err
	}
	verdict := "no piece is missing; the files' data was not read, and --read-data verifies it"
	if readData {
		verdict = allRead
	}
	if f.snapshot == "" && d.HasBuckets() {
		d.Say("in the snapshots and objects from put, %s; --bucket NAME inspects a bucket", verdict)
	} else {
		d.Say("%s", verdict)
	}
	if found := d.Findings; !f.namesSnapshot() && found.Damaged+found.Unexplained+found.Unclaimed > 0 {
		d.Warn("this holds only for the snapshots above; the disks show signs of others that cannot be read")
	}
	return nil
}

func (d *deadDisks) inspectChosen(ctx context.Context, f offlineFlags, readData bool) error {
	todo, err := d.toInspect(ctx, f)
	for _, doubt := range todo.doubts {
		d.Warn("%v", doubt)
	}
	if errors.Is(err, object.ErrLost) {
		return d.lost(ctx, nil, err)
	}
	if err != nil {
		return err
	}
	var incomplete []catalog.Snapshot
	isLost := len(todo.doubts) > 0
	for _, snap := range todo.snaps {
		whole, err := d.inspect(ctx, snap, todo.sub, readData)
		if err != nil {
			return d.NotInside(ctx, err, snap, todo.sub)
		}
		isLost = isLost || !whole
		if !whole && snap.Kind() == datakind.Snapshots { // an object has no earlier snapshot
			incomplete = append(incomplete, snap)
		}
	}
	switch {
	case isLost:
		return d.lost(ctx, incomplete, errMissing)
	case f.namesSnapshot():
		return nil
	}
	return cmp.Or(d.unsearched(), todo.leftOut())
}

// recoverable is what a recovery from disks would restore.
type recoverable struct {
	snaps   []catalog.Snapshot
	sub     string
	doubts  []error // why the disks may lack the newest snapshot of a source
	skipped int     // snapshots that are partial, or of another job
}

// leftOut returns an error if a recovery would lack files, although the disks have every part of what it takes.
func (r recoverable) leftOut() error {
	isEmptied := func(s catalog.Snapshot) bool { return restorer.EmptiedIn(s.Info, r.sub, restorer.Options{}) }
	switch {
	case r.skipped > 0:
		return exit.WithHint(fmt.Errorf("no piece is missing, but a recovery leaves out %s", prose.Plural(r.skipped, "snapshot")),
			exit.Unread, "the warnings name them, and --snapshot ID takes one")
	case slices.ContainsFunc(r.snaps, isEmptied):
		return exit.WithHint(errors.New("no piece is missing, but a source was empty when its latest snapshot was made"),
			exit.Unread, "recover --list shows the earlier snapshots, and --snapshot ID takes one")
	}
	return nil
}

func (d *deadDisks) toInspect(ctx context.Context, f offlineFlags) (recoverable, error) {
	if f.snapshot != "" {
		snap, sub, err := d.named(f.snapshot)
		todo := recoverable{snaps: []catalog.Snapshot{snap}, sub: sub}
		if err == nil && !f.namesSnapshot() {
			todo.doubts = d.doubtsOfLatest(snap, catalog.Filter{Holds: sub})
		}
		return todo, err
	}
	c, err := d.newest(ctx, true)
	todo := recoverable{snaps: slices.Concat(c.Snapshots(), d.Objects()), sub: "/", doubts: d.absentOf(c), skipped: len(c.Unfinished)}
	for _, s := range c.Closed {
		todo.doubts = append(todo.doubts, errSnapshotLost(d.Describe(s)))
	}
	for _, s := range c.Unfinished {
		d.Warn("not inspected: a backup of host %s, %s, was never finished; its partial snapshot is %.8s", s.Info.Host, snaps.SourceText(s), s.ID())
	}
	for _, s := range c.Wider {
		if c.OfAnotherJob(s) {
			todo.skipped++
			d.Warn("not inspected: snapshot %.8s of host %s, %s, is of another job on the same source", s.ID(), s.Info.Host, snaps.SourceText(s))
		}
	}
	return todo, err
}

func (d *deadDisks) inspect(ctx context.Context, snap catalog.Snapshot, sub string, readData bool) (whole bool, err error) {
	d.Annotatef("%s: %s\n", restoring.Whose(snap), snaps.SourceText(snap))
	d.tellProof(ctx, snap, sub)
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
	m.TotalFiles, m.TotalBytes, m.FilesMissing, m.DirsMissing, m.BytesMissing = t.Files, t.Bytes, t.LostFiles, t.LostDirs, t.MissingBytes
	d.Reportf(m, "  %s seen, %s; incomplete: %s, %s\n", prose.Plural(int(t.Files), "file"), prose.FormatSize(t.Bytes), prose.Plural(int(t.LostFiles), "file"), prose.Plural(int(t.LostDirs), "folder"))
}

func (d *deadDisks) printLoss(snapshotID string, l offline.Loss) {
	d.Report(missingMessage{Path: cli.PathOf(l.Path), SnapshotID: snapshotID, Type: l.Type, Size: l.Size, BytesMissing: l.Missing}, func() {
		if l.Type == snapshot.Dir {
			d.Printf("  %s: cannot be listed; all of it is missing\n", cli.FileName(l.Path))
		} else {
			d.Printf("  %s: lacks %s of %s\n", cli.FileName(l.Path), prose.FormatSize(l.Missing), prose.FormatSize(l.Size))
		}
	})
}
