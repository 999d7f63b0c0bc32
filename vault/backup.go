package vault

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/user"
	"strings"
	"time"

	"holdfast/internal/typed"
	"holdfast/internal/vault/denial"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/content"
	"holdfast/vault/object"
	"holdfast/vault/poll"
	"holdfast/vault/replica"
	"holdfast/vault/snapshot"
)

// Backup says what to back up and how to call it.
type Backup struct {
	Paths []string // for files and folders

	Name   string    // for a stream: the file that it becomes
	Stream io.Reader // nil for paths

	Objects []snapshot.NamedStream // `put` of several files: each is an object of its own

	Carry *Carry // for a tree that comes from another snapshot

	Host    string // os.Hostname if empty
	Tags    []string
	Object  bool // `put`: Stream is an object, named by the CID of its plaintext
	Program string
	Force   bool // read all files, also those that seem unchanged since the last snapshot
	// CountChanges records Snapshot.Changes, if files are compared with the previous snapshot or there is none.
	CountChanges bool
	// AllowEmpty takes a stream without a byte, which is an ErrEmptyStream otherwise, and
	// paths that hold no files any more, which are listed in Snapshot.Emptied otherwise.
	AllowEmpty bool
	Archive    snapshot.ArchiveOptions
	Count      *object.Counters // for progress bars; may be nil

	// A checkpoint is made when so much time has passed or so much was stored since
	// the last one, whichever comes first; 0 is 5 minutes, and 4 GiB.
	CheckpointEvery time.Duration
	CheckpointBytes int64
	// KeepBytes is what a last checkpoint is made for when the context ends; 0 is 64 MiB.
	KeepBytes int64

	Checkpoint func(catalog.Snapshot) // told of each checkpoint, by another goroutine; may be nil
	Continues  func(catalog.Snapshot) // told of the checkpoint of an earlier run that this one goes on from; may be nil

	retag  []snapshot.Retag // makes it a tag record
	dryRun bool             // it leaves no notes
	source [16]byte         // of the run's entries, if it stores objects
}

// Defaults of Backup, and how long the work may go on when the context has ended.
const (
	checkpointEvery = 5 * time.Minute
	checkpointBytes = 4 << 30
	keepBytes       = 64 << 20
	keepLimit       = 20 * time.Second
)

func (b Backup) withDefaults() Backup {
	if b.CheckpointEvery <= 0 {
		b.CheckpointEvery = checkpointEvery
	}
	if b.CheckpointBytes <= 0 {
		b.CheckpointBytes = checkpointBytes
	}
	if b.KeepBytes <= 0 {
		b.KeepBytes = keepBytes
	}
	if b.Checkpoint == nil {
		b.Checkpoint = func(catalog.Snapshot) {}
	}
	if b.Continues == nil {
		b.Continues = func(catalog.Snapshot) {}
	}
	return b
}

// Result is what an acknowledged backup is. Whoever holds one holds a promise: a
// quorum has the certificate, and the shards are on disk.
type Result struct {
	Final      replica.Final
	Snapshot   snapshot.Snapshot
	Unread     []snapshot.Unread
	Notes      snapshot.Notes
	Durability Durability
	Law        []string    // who holds more of its last entry than may be lost together, a line each
	Segments   int         // that this run introduced, those of its checkpoints included
	Silent     []string    // names of the members that did not answer before it began, or were passed over
	Refused    denial.List // those of Silent that answered and refused
}

// ID is the snapshot's name.
func (r Result) ID() string { return r.Final.Link.CID.Hex() }

// Complete reports whether all shards are placed and all members have the
// certificate.
func (r Result) Complete() bool { return r.Durability.Missing == 0 && r.Final.OnAll() }

// Begin prepares this device to add: one writer on this machine, a view of the
// ledger that is up to date, and no loose end of an interrupted run. It also
// holds the objects that routine expiry could take.
func (s *Session) Begin(ctx context.Context) (poll.Standing, error) {
	if !s.Rights().CanAppend() { // the owner may have enrolled it again
		st, err := s.Sync(ctx)
		if r := s.Rights(); !r.CanAppend() {
			return st, fmt.Errorf("%w: its grant says %q", replica.ErrNoRight, r)
		}
		if err != nil {
			return st, err
		}
	}
	if err := s.ClaimLane(ctx); err != nil {
		return poll.Standing{}, err
	}
	s.Holders.Prefetch()
	st, err := s.SyncPatiently(ctx)
	if err != nil {
		return st, err
	}
	if err := s.CheckGrant(); err != nil {
		return st, err
	}
	if err := s.Profile.CheckKeys(); err != nil {
		return st, err
	}
	if err := s.WarnLost(); err != nil {
		return st, err
	}
	if err := s.CheckCharter(); err != nil {
		return st, err
	}
	s.Holders.LearnWeights(ctx)
	if err := s.Resume(ctx); err != nil {
		return st, err
	}
	s.holdExposed(ctx)
	return st, nil
}

// Backup stores files or a stream and returns when a quorum has the certificate.
// Begin has to be called before. On the way it makes checkpoints, which are partial
// snapshots of their own. On an error nothing else is new: a draft that was kept is
// finished by the next run, and other shards are let go. When the context ends, what
// was stored is kept in a last checkpoint if it is worth it, and the error is an
// Interrupted.
func (s *Session) Backup(ctx context.Context, b Backup) (Result, error) {
	s.recallClosing()
	s.avoidRetired()
	b.source = b.objectSource()
	if b.Stream != nil {
		s.leavePassed(ctx)
	}
	before := 0
	for try := 1; ; try++ {
		r, err := s.backupOnce(ctx, b)
		r.Segments += before
		s.noteClosing(ctx, err)
		if err == nil && b.Carry == nil {
			s.holdLongPast(ctx, r.Final.Link)
		}
		if err == nil || try == maxAgain {
			return r, err
		}
		again, err := s.again(ctx, b, err)
		if !again {
			return r, err
		}
		before = r.Segments
	}
}

// backupOnce is Backup until members say that it builds on what is being released.
func (s *Session) backupOnce(ctx context.Context, b Backup) (Result, error) {
	c, work, err := s.newCommit(ctx, b)
	if err != nil {
		return Result{}, err
	}
	defer c.close()
	snap, unread, err := c.read(ctx, work)
	if err != nil {
		return Result{}, c.interrupt(ctx, work, err)
	}
	last := work
	if len(c.given) == 0 && b.Carry == nil { // the signal that ends ctx may have cut a stream first, which looked like its end
		last = ctx
	}
	r, err := c.finish(last, snap)
	r.Unread, r.Notes = unread, c.archiver.Notes()
	if err != nil {
		return r, c.interrupt(ctx, work, err)
	}
	c.census.save(r.ID())
	return r, nil
}

// read reads the sources, and makes checkpoints meanwhile. When it returns no
// checkpoint is under way.
func (c *commit) read(ctx, work context.Context) (snapshot.Snapshot, []snapshot.Unread, error) {
	done, err := c.comparePrevious(ctx)
	if err != nil {
		return snapshot.Snapshot{}, nil, err
	}
	defer done()
	c.census = beginCensus(ctx, c.paths)
	reading, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	end := c.keepOn(work, stop)
	snap, unread, err := c.archive(reading)
	if failed := end(); failed != nil {
		err = failed
	}
	if err == nil {
		c.census.judge(&snap)
	}
	return snap, unread, err
}

// sink lets an archiver write into the commit.
type sink struct{ w *object.Writer }

func (k sink) File(ctx context.Context, r io.Reader) (snapshot.Content, error) {
	c, err := k.w.File(ctx, r)
	return snapshot.Content(c), err
}

func (k sink) Tree(ctx context.Context, p []byte) (seal.ChunkID, error) { return k.w.Tree(ctx, p) }

// describe says what all snapshots of one run have in common.
// Given are the paths that are to be read.
func (s *Session) describe(b Backup) (snap snapshot.Snapshot, given []string, err error) {
	if b.Carry != nil {
		snap, err = s.describeCarried(b)
		return snap, nil, err
	}
	snap = snapshot.Snapshot{
		Vault: s.Vault(), Lane: s.Device(), Host: b.Host, Tags: typed.Names(strings.Join(b.Tags, ",")), Program: b.Program,
		Time: snapshot.TimeOf(s.Options.Now()), Retag: b.retag,
	}
	if snap.Host == "" {
		snap.Host, _ = os.Hostname()
		snap.OwnName = true
	}
	if u, err := user.Current(); err == nil {
		snap.User = u.Username
	}
	if b.Stream != nil {
		snap.Paths = [][]byte{[]byte("/" + b.Name)}
		return snap, nil, nil
	}
	if len(b.Objects) > 0 {
		for _, o := range b.Objects {
			snap.Paths = append(snap.Paths, []byte("/"+o.Name))
		}
		return snap, nil, nil
	}
	given, err = snapshot.AbsolutePaths(b.Paths)
	named, within := snapshot.Named(given)
	for _, p := range named {
		snap.Paths = append(snap.Paths, []byte(p))
	}
	snap.Within = within
	return snap, given, err
}

// archive reads the sources into the commit.
func (c *commit) archive(ctx context.Context) (snapshot.Snapshot, []snapshot.Unread, error) {
	if c.job.Carry != nil {
		snap, err := c.carry(ctx)
		snap.Changes = nil // they are of another tree, or another history
		return snap, nil, err
	}
	snap := c.common
	if c.job.Stream != nil {
		return c.stream(ctx, snap)
	}
	if len(c.job.Objects) > 0 {
		return c.objects(ctx, snap)
	}
	c.archiver.Options.WasMounted = c.paths.wasMounted()
	c.archiver.Options.NewRules = c.paths.hasNewRules()
	c.archiver.Options.MountPoints = c.paths.mountPoints()
	var err error
	snap.Root, snap.Stats, snap.Unread, err = c.archiver.Paths(ctx, c.given)
	if err == nil {
		snap.Emptied, snap.Omitted = c.paths.emptied(ctx, snap.Stats), c.archiver.Omitted()
		snap.Changes = c.archiver.Changes()
	}
	return snap, snap.Unread, err
}

func (c *commit) stream(ctx context.Context, snap snapshot.Snapshot) (snapshot.Snapshot, []snapshot.Unread, error) {
	r, sum := c.job.Stream, content.NewPlainSum(c.job.Object)
	var err error
	snap.Root, snap.Stats, err = c.archiver.Stream(ctx, c.job.Name, io.TeeReader(r, sum))
	if err == nil && snap.Stats.Bytes == 0 && !c.job.AllowEmpty {
		err = ErrEmptyStream
	}
	if c.job.Object && err == nil {
		snap.Object = sum.CID()
	}
	return snap, nil, err
}
