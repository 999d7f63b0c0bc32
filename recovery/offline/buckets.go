package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/locked"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/buckets/buckettree"
	"holdfast/vault/object"
)

// Why a table may lack writes that were acknowledged.
var (
	ErrLastWrites   = errors.New("the last writes may be missing: these disks have too few readable rows of the log that follows")
	ErrNewerCommit  = errors.New("newer writes may be missing: a later commit of the buckets cannot be read from these disks")
	ErrTimeUnproved = errors.New("writes up to that time may be missing: the logs on these disks end before it")
)

// maxPassedCommits is how many of the newest commits may be unreadable before an older one is no longer tried.
const maxPassedCommits = 8

// Table is one state of the vault's buckets. What it cannot read is object.ErrLost. The caller closes it.
type Table struct {
	Commit Snapshot  // that it was read from, with the logs that follow
	Time   time.Time // of its last transaction; zero if it has none
	Doubt  error     // why it may lack writes that were acknowledged when the disks last ran; nil if it has all
	// Rest says that some rows go on behind its last record. Without a Doubt they are of a write that was never
	// acknowledged, or the other disks are older.
	Rest bool

	v      *Vault
	snap   *tablestore.Snapshot
	reader *object.Reader
	locked *locked.Set // nil until Locked is called
}

// Table reads the buckets as they were at a time; zero is the newest state. The error may be tablestore.ErrNoTable,
// a *tablestore.TooEarlyError or object.ErrLost.
func (v *Vault) Table(ctx context.Context, at time.Time) (*Table, error) {
	t := &Table{v: v, reader: object.NewReader(v.readerConfig(v.content, nil))}
	all, logs := v.bucketCommits(), v.findLogs(ctx, t.reader)
	var err error
	if at.IsZero() {
		err = t.readNewest(ctx, all, logs)
	} else {
		err = t.readAt(ctx, all, logs, at)
	}
	if errors.Is(err, tablestore.ErrNoTable) && (len(logs.Files)+len(v.looseLogs) > 0 || slices.ContainsFunc(all, Snapshot.bodiless)) {
		err = fmt.Errorf("these disks show signs of buckets, but no commit of them can be read: %w", object.ErrLost)
	}
	if err != nil {
		t.reader.Close()
		return nil, fmt.Errorf("read the buckets: %w", cmp.Or(context.Cause(ctx), err))
	}
	t.Time = t.snap.Time
	return t, nil
}

func (t *Table) commits(all []Snapshot) commits {
	return commits{t.v, t.reader, slices.DeleteFunc(slices.Clone(all), Snapshot.bodiless)}
}

func (t *Table) adopt(snap *tablestore.Snapshot, all []Snapshot) {
	t.snap = snap
	t.adoptCommit(snap.Commit, all)
}

func (t *Table) adoptCommit(c tablestore.Commit, all []Snapshot) {
	t.Commit = all[slices.IndexFunc(all, func(s Snapshot) bool { return s.Link.CID == c.Entry })]
}

// readNewest falls back on older commits. The chain of records goes on behind them, in the starts of shards.
func (t *Table) readNewest(ctx context.Context, all []Snapshot, logs *openLogs) (first error) {
	c := t.commits(all)
	for range maxPassedCommits + 1 {
		snap, err := tablestore.OpenFrom(ctx, c, logs.source, t.v.cfg.Scratch)
		if err == nil {
			t.adopt(snap, all)
			t.judge(all, c.used, logs, snap.Tip())
			return nil
		}
		if first = cmp.Or(first, asLost(err)); !errors.Is(asLost(err), object.ErrLost) || len(c.used) <= 1 {
			break
		}
		c.used = c.used[:len(c.used)-1]
	}
	return first
}

// judge sets Doubt and Rest of the newest state that could be read from some of all commits.
func (t *Table) judge(all, used []Snapshot, logs *openLogs, tip tablestore.Tip) {
	lane := t.Commit.Link.Entry.Lane
	passed := func(s Snapshot) bool {
		return s.Proof == Certified && s.Link.Time.After(t.Commit.Link.Time) &&
			!slices.ContainsFunc(used, func(u Snapshot) bool { return u.Link.CID == s.Link.CID })
	}
	isLater := func(s Snapshot) bool { return s.IsBucketCommit() && s.Link.Time.After(t.Commit.Link.Time) }
	goesOn := logs.goingOn(lane, tip)
	switch t.Rest = len(goesOn) > 0; {
	case slices.ContainsFunc(all, passed), slices.ContainsFunc(t.v.cfg.Unarrived, isLater), logs.hasLaterEpoch(lane, tip, used):
		t.Doubt = ErrNewerCommit
	case !t.v.cfg.Offsite && logs.mayBeAcknowledged(goesOn, tip):
		t.Doubt = ErrLastWrites
	}
}

// readAt is sure of a time that a later transaction follows. Otherwise it is as sure as the newest state, if it ends there too.
func (t *Table) readAt(ctx context.Context, all []Snapshot, logs *openLogs, at time.Time) error {
	snap, err := tablestore.OpenFromAt(ctx, t.commits(all), logs.source, at, t.v.cfg.Scratch)
	if err != nil {
		return asLost(err)
	}
	if t.adopt(snap, all); snap.Complete {
		return nil
	}
	t.Doubt = ErrTimeUnproved
	if newest := (Table{v: t.v, reader: t.reader}); newest.readNewest(ctx, all, logs) == nil {
		if newest.snap.Tip().At.Same(snap.Tip().At) {
			t.Doubt, t.Rest = newest.Doubt, newest.Rest
		}
		_ = newest.snap.Close() // it removes a temporary folder
	}
	return nil
}

// asLost tells the faults of the disks from those of this machine.
func asLost(err error) error {
	switch {
	case errors.Is(err, object.ErrLost), errors.Is(err, table.ErrUnavailable):
		return errLost{}
	case errors.Is(err, tablestore.ErrUnusable), errors.Is(err, tablestore.ErrMalformed), errors.Is(err, seal.ErrSealed):
		return fmt.Errorf("%w: %w", err, object.ErrLost)
	}
	return err
}

// Close removes the copy of the table.
func (t *Table) Close() {
	t.reader.Close()
	if t.locked != nil {
		t.locked.Close()
	}
	_ = t.snap.Close() // it removes a temporary folder
}

// View implements table.Reader.
func (t *Table) View(ctx context.Context, read func(table.View) error) error {
	return t.snap.View(ctx, read)
}

// Read implements table.Reader.
func (t *Table) Read(ctx context.Context, chunks []table.Chunk, f func(int, []byte) error) error {
	return asLost(t.snap.Read(ctx, chunks, f))
}

// Tree lists a bucket's objects. The caller closes it before the Table. The error may be bucket.ErrNoBucket.
func (t *Table) Tree(ctx context.Context, name string) (*buckettree.Tree, error) {
	return buckettree.Build(ctx, t, name, t.v.cfg.Scratch)
}

// Inspect goes through a bucket's current objects and locked versions, and reads all their chunks. A Loss has the key
// for its path, and after that `%` and the ID if the version is not current.
func (t *Table) Inspect(ctx context.Context, name string, found func(Loss) error) (Tally, error) {
	set, err := t.Locked(ctx)
	if err != nil {
		return Tally{}, err
	}
	t.Doubt = cmp.Or(t.Doubt, set.Doubt)
	in := inspecting{Inspection: Inspection{Found: found}}
	for v, err := range set.AllVersions(ctx, name) {
		if err == nil && (v.Served() || v.Locked) {
			err = in.version(ctx, set, v)
		}
		if err != nil {
			return in.tally, err
		}
	}
	if in.tally.Files == 0 {
		err = bucket.View(ctx, t, name, func(*bucket.Bucket) error { return nil })
	}
	return in.tally, cmp.Or(err, ctx.Err())
}

func (in *inspecting) version(ctx context.Context, set *locked.Set, v locked.Version) error {
	chunks, err := v.Content()
	if err != nil {
		return err
	}
	loss, discard := Loss{Path: v.Key, Type: snapshot.File, Size: v.Size}, func(int, []byte) error { return nil }
	if !v.Served() {
		loss.Path += "%" + string(v.Version())
	}
	for i, chunk := range chunks {
		err := set.Read(ctx, chunks[i:i+1], discard)
		if isLost(err) && v.Spare != nil {
			err = set.Read(ctx, v.Spare[i:i+1], discard)
		}
		if isLost(err) {
			loss.Missing += int64(chunk.Size)
		} else if err != nil {
			return err
		}
	}
	if in.tally.Files, in.tally.Bytes = in.tally.Files+1, in.tally.Bytes+v.Size; loss.Missing == 0 {
		return nil
	}
	return in.lose(loss)
}
