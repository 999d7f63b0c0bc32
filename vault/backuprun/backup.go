package backuprun

import (
	"cmp"
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/store/logs"
	"holdfast/vault"
	"holdfast/vault/holders"
	"holdfast/vault/index"
	"holdfast/vault/object"
)

// Run stores files or a stream and returns when a quorum has the certificate.
// Begin has to be called before. On the way it makes checkpoints, which are partial
// snapshots of their own. On an error nothing else is new: a draft that was kept is
// finished by the next run, and other shards are let go. When the context ends, what
// was stored is kept in a last checkpoint if it is worth it, and the error is an
// Interrupted.
func Run(ctx context.Context, opened *vault.Session, b Backup) (Result, error) {
	s := sessionOf(opened)
	s.recallClosing()
	s.avoidRetired(b.Carry)
	b.source = b.objectSource()
	if b.freesSpace() {
		ctx = logs.MarkFreeing(ctx)
	}
	if b.Stream != nil {
		s.leavePassed(ctx)
	}
	before := 0
	for try := 1; ; try++ {
		began := s.Charter().CID()
		r, err := s.backupOnce(ctx, b)
		r.Segments += before
		s.noteClosing(ctx, err)
		if err == nil && b.Carry == nil {
			s.HoldLongPast(ctx, r.Final.Link)
		}
		if err == nil || try == maxAgain {
			return r, err
		}
		again, err := s.again(ctx, b, began, err)
		if !again {
			return r, err
		}
		before = r.Segments
	}
}

// backupOnce is Run until members say that it builds on what is being released.
func (s session) backupOnce(ctx context.Context, b Backup) (Result, error) {
	c, work, err := s.newCommit(ctx, b)
	if err != nil {
		return Result{}, err
	}
	defer c.close()
	snap, unread, err := c.read(ctx, work)
	if err != nil {
		return Result{}, c.checkpoints.interrupt(ctx, work, err)
	}
	last := work
	if len(c.subject.given) == 0 && b.Carry == nil { // the signal that ends ctx may have cut a stream first, which looked like its end
		last = ctx
	}
	r, err := c.finish(last, snap)
	r.Unread, r.Notes = unread, c.reader.archiver.Notes()
	r.Notes.Databases = append(r.Notes.Databases, c.reader.cutDumps...)
	r.Unmounted = c.reader.paths.unmounted
	if err != nil {
		return r, c.checkpoints.interrupt(ctx, work, err)
	}
	c.census.save(r.ID())
	c.drops.save()
	c.drops.addRemoved(&r.Notes.Excluded)
	r.SmallChunksUnused = c.splitting.end()
	return r, nil
}

// commit is a backup under way: one entry after another, of which all but the last
// are checkpoints. One goroutine reads the sources; another one, which is the only
// one to use the session then, makes the entries.
//
// This file has the order of the steps. Each job has its own type in a file of this package, and none knows the commit.
// Each declares an interface of what it uses of the session, and gets the other parts that it needs here.
type commit struct {
	session     session
	subject     *subject       // what is backed up
	dedup       *dedup         // which chunks are stored already
	borrower    *borrower      // which chunks another device has stored
	doubts      doubts         // which earlier shards may be lost
	refs        *references    // which segments an entry needs
	reader      *sourceReader  // sources to a tree
	splitting   *splitting     // which chunks of databases become pieces
	writer      *object.Writer // chunks to shards at their holders
	entries     *entryMaker    // a tree and receipts to an entry
	checkpoints *checkpointer  // entries on the way
	census      *census        // sudden losses; nil unless it is a backup of paths or of a stream
	drops       *dropWatch     // what has dropped out; nil unless it is a backup of paths
	end         func()         // of the context that the writer works in
}

// newCommit begins a commit on nodes that are up. Work is the context for what
// stores: it outlives ctx for a short while.
func (s session) newCommit(ctx context.Context, b Backup) (c *commit, work context.Context, err error) {
	if err := holders.CheckCode(s.Charter(), s.Charter().Coded()); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", holders.ErrNoBackups, err)
	}
	nodes, err := s.Holders.FindNodes(ctx)
	if err != nil {
		return nil, nil, err
	}
	if err := s.Replica.CheckRecipient(ctx); err != nil {
		return nil, nil, err
	}
	first, err := s.newRound(nodes)
	if err != nil {
		return nil, nil, err
	}
	c = &commit{session: s}
	if c.subject, err = s.newSubject(b.withDefaults()); err != nil {
		return nil, nil, err
	}
	if err := c.findReusable(ctx, first); err != nil {
		return nil, nil, err
	}
	grown := newGrowth(c.subject.job)
	if work, err = c.startWriter(ctx, first, grown); err != nil {
		return nil, nil, err
	}
	b.Archive.Home = s.Replica.Home.Dir
	b.Archive.Network, b.Archive.Scratch = s.Charter().Network, cmp.Or(b.Archive.Scratch, s.Replica.History.Dir)
	b.Archive.RowsListed = c.subject.sums.note
	c.splitting = s.beginSplitting(c.subject)
	splitter := c.splitting.splitter(c.dedup)
	c.dedup.splitter = splitter
	archiver := &archiver.Archiver{Sink: sink{c.writer, splitter}, Options: b.Archive}
	c.reader = s.newSourceReader(c.subject, archiver, reusing{sink{w: c.writer}, c.dedup, splitter})
	c.entries = &entryMaker{entrySession: s, subject: c.subject, archiver: archiver, dedup: c.dedup, refs: c.refs, began: s.Charter().CID(), open: first}
	c.checkpoints = &checkpointer{checkpointSession: s, subject: c.subject, reader: c.reader, writer: c.writer, entries: c.entries, growth: grown}
	return c, work, nil
}

// findReusable decides which earlier segments the backup may build on. It loads this lane's and the
// borrowed ones, asks their holders, and keeps those that are still there and fit into a reference set.
func (c *commit) findReusable(ctx context.Context, first *round) error {
	c.dedup = &dedup{dedupSession: c.session, recalls: c.subject.job.Carry != nil}
	c.borrower = &borrower{borrowerSession: c.session, dedup: c.dedup}
	c.refs = &references{referencesSession: c.session, dedup: c.dedup}
	if err := c.dedup.loadOwn(ctx); err != nil {
		return err
	}
	c.session.Replica.FindForeign()
	if err := c.borrower.loadLent(ctx, c.subject.mayBorrow); err != nil {
		return err
	}
	dropCheck{dropSession: c.session, before: c.dedup.before}.leaveDropped(ctx)
	asking := survey{surveySession: c.session, sampler: sampler{c.session}, earlier: c.dedup.before.Segments, found: first.nodes}
	c.doubts = asking.findDoubts(ctx)
	if c.session.canPlaceWhole(first.placer) { // otherwise no incomplete segment is sent again
		c.dedup.absent = asking.findAbsent(ctx)
	}
	c.dedup.findStored(first.placer, c.doubts.shards, c.subject.job.Carry)
	c.refs.limitRuns(mostReusedRuns - len(c.dedup.loans.segments))
	return nil
}

// startWriter starts the writer, which cuts, seals, codes and places what is read. It returns the writer's context.
func (c *commit) startWriter(ctx context.Context, first *round, grown *growth) (work context.Context, err error) {
	s := c.session
	recipient, err := seal.ParseRecipient(s.Charter().Recipient)
	if err != nil {
		return nil, err
	}
	work, c.end = grown.outlive(ctx)
	c.writer, err = object.NewWriter(work, object.WriterConfig{
		Code: s.Charter().Coded(), Keys: s.Replica.Profile.Keys, Recipient: recipient, Index: s.Replica.Profile.Index.Recipient(),
		Nonce: first.nonce, Placer: first.next.Placer, Holder: s.Holder, Known: c.dedup.known,
		CheckReceipt: first.checkReceipt, Counters: c.subject.job.Count, Enough: s.Holders.MinShards(), Stored: grown.add,
		Line: s.Replica.Line, Refusals: s.refusers(), Stragglers: s.Holders.StragglersOfCommit(), Builders: s.Replica.Builders(), Operator: s.claimedOperator,
		Borrow: func(id seal.ChunkID) (index.Place, bool) { return c.borrower.borrow(work, id) },
	})
	if err != nil {
		c.end()
		return nil, err
	}
	return work, nil
}

// read reads the sources, and makes checkpoints meanwhile. When it returns no
// checkpoint is under way.
func (c *commit) read(ctx, work context.Context) (snapshot.Snapshot, []snapshot.Unread, error) {
	previous := comparison{comparisonSession: c.session, subject: c.subject, dedup: c.dedup, options: &c.reader.archiver.Options}
	previous.trees = &watchedTrees{dedup: c.dedup}
	previous.opened = map[ident.CID]*archiver.Previous{}
	done, err := previous.begin(ctx)
	if err != nil {
		return snapshot.Snapshot{}, nil, err
	}
	defer done()
	c.drops = c.session.watchDrops(ctx, c.subject, previous.options, previous.opened)
	defer c.drops.close()
	c.reader.tellExpected(ctx)
	if c.census = beginCensus(ctx, c.session, c.subject, c.reader.paths, c.reader.archiver); c.census != nil {
		c.reader.archiver.Options.Stored = c.census.addStored
		c.reader.archiver.Options.ResetStored = c.census.reset
	}
	reading, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	end := c.checkpoints.keepOn(work, stop)
	snap, unread, err := c.reader.archive(reading)
	if failed := end(); failed != nil {
		err = failed
	}
	if err = cmp.Or(err, previous.trees.err()); err == nil {
		c.census.judge(&snap)
		c.noteIgnoreFiles(snap)
		c.drops.makeNews(c.reader.archiver.Notes())
	}
	return snap, unread, err
}

// finish makes the last entry, which is the snapshot.
func (c *commit) finish(ctx context.Context, snap snapshot.Snapshot) (Result, error) {
	introduced, err := c.writer.Flush(ctx)
	if err != nil {
		return Result{}, err
	}
	if err := c.checkpoints.checkFinal(); err != nil {
		return Result{}, err
	}
	var due snapshot.Settings
	if c.subject.job.Carry == nil { // a carried snapshot keeps those of its original
		due = c.session.dueSettings(c.subject.job.Settings)
		snap.Settings = due
	}
	p, err := c.entries.prepare(ctx, c.entries.open, c.writer, snap, introduced+1)
	if err != nil {
		return Result{}, err
	}
	final, err := c.session.submit(ctx, p.own)
	for lacksAnswers(err) && c.session.wasAway(ctx) {
		final, err = c.session.submit(ctx, p.own)
	}
	if err != nil {
		return Result{}, err
	}
	if p, err = p.asCommitted(); err != nil {
		return Result{}, err
	}
	c.session.noteSettings(final.Link.CID, due)
	r := Result{
		Final:      final,
		Snapshot:   p.snap,
		Durability: c.marginsOf(c.refs.reused).durabilityNow(ctx, c.entries.open, p.done),
		Law:        c.entries.open.law(append(placedAt(p.done), c.entries.placed...)),
		Segments:   c.entries.own + len(p.done.Segments),
		Silent:     c.session.silentMembers(),
		Full:       c.entries.open.placer.Full(),
	}
	r.Refused = c.session.Replica.StandingOf(c.session.Replica.Heard()).Refused
	return r, c.entries.takeOwn(final.Link, p.body, p.done)
}

// marginsOf judges a snapshot that refers to some earlier segments.
func (c *commit) marginsOf(reused []index.Segment) margins {
	return margins{marginsSession: c.session, sampler: sampler{c.session}, reused: reused, doubts: c.doubts}
}

// close ends the commit, however far it got.
func (c *commit) close() {
	c.borrower.close() // first: the writer waits for a segment that is being verified
	c.writer.Abort()
	c.end()
}
