package backuprun

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// checkpointer makes a run's checkpoints: while the sources are read, and when the run is interrupted.
type checkpointer struct {
	checkpointSession
	subject *subject
	reader  *sourceReader
	writer  *object.Writer
	entries *entryMaker
	growth  *growth

	cut  *cutting  // a checkpoint that is not final; nil: all that were begun are
	last ident.CID // the newest checkpoint of this run
}

// checkpointSession is what the checkpointer uses of a Session.
type checkpointSession interface {
	Device() ident.PublicKey
	Flush()
	Warn(format string, args ...any)
	history() *history.History
	findNodes(ctx context.Context) ([]p2p.Node, error)
	roundFor(code erasure.Code, nodes []p2p.Node) (*round, error)
	submit(ctx context.Context, own *replica.Submission) (replica.Final, error)
	wasAway(ctx context.Context) bool
}

// keepOn makes checkpoints until end is called. End waits for the one that is under
// way, and returns why the last one has failed, if it has; then read is stopped too.
func (c *checkpointer) keepOn(work context.Context, stop context.CancelCauseFunc) (end func() error) {
	over := make(chan struct{})
	done := make(chan error, 1)
	go func() {
		err := c.keep(work, over)
		if err != nil {
			stop(err)
		}
		done <- err
	}()
	return func() error {
		close(over)
		return <-done
	}
}

func (c *checkpointer) keep(work context.Context, over <-chan struct{}) error {
	timer := time.NewTimer(c.subject.job.CheckpointEvery)
	defer timer.Stop()
	for {
		late := false
		select {
		case <-over:
			return nil
		case <-work.Done():
			return nil // the reading side says why
		case <-timer.C:
			late = true
		case <-c.growth.due:
		}
		if !late && !c.growth.full() {
			continue
		}
		if read := c.writer.Stats().Read; read > c.growth.read {
			if err := c.checkpoint(work, over); err != nil {
				return err
			}
		}
		timer.Reset(c.subject.job.CheckpointEvery)
	}
}

// checkpoint makes an entry of what was stored so far, of streams that are still
// being read too, with the tree of what is finished. Reading goes on meanwhile. One that
// was begun before and is not final is all that it makes: what comes later refers to it.
func (c *checkpointer) checkpoint(ctx context.Context, over <-chan struct{}) error {
	if err := c.makeCheckpoint(ctx, over); err != nil {
		return fmt.Errorf("make checkpoint: %w", err)
	}
	return nil
}

func (c *checkpointer) makeCheckpoint(ctx context.Context, over <-chan struct{}) error {
	if c.cut == nil {
		next, err := c.nextRound(ctx, over)
		if err != nil {
			return err
		}
		if _, err := c.cutOff(ctx, next); err != nil {
			return err
		}
	}
	p := *c.cut
	if p.own == nil {
		return errNotFinal
	}
	final, err := c.appendPatiently(ctx, p.prepared, over)
	if err != nil {
		return err
	}
	if p.prepared, err = p.asCommitted(); err != nil {
		return err
	}
	if err := c.entries.takeOwn(final.Link, p.body, p.done); err != nil {
		return err
	}
	c.Flush()
	c.cut = nil
	p.part.Forget() // the index has it
	c.growth.kept.Store(p.part.Stats().Stored)
	c.last = final.Link.CID
	c.subject.job.Checkpoint(catalog.Snapshot{Link: final.Link, Device: c.history().Grants[c.Device()].Name, Open: true, Info: p.snap})
	return nil
}

// cutting is a checkpoint that is not in the ledger yet.
type cutting struct {
	prepared // zero until all of it is on disk
	part     *object.Checkpoint
}

// cutOff places what was stored so far under an entry of its own, and opens the next
// round for what comes.
//
// The tree is made before the cut: so all that it refers to is in this entry or in
// an earlier one.
func (c *checkpointer) cutOff(ctx context.Context, next *round) (cutting, error) {
	snap := c.subject.common
	snap.Partial = true
	var err error
	if snap.Root, snap.Stats, snap.Unread, err = c.reader.archiver.Partial(ctx); err != nil {
		return cutting{}, err
	}
	c.reader.paths.keepHeldSoFar()
	part, err := c.writer.Checkpoint(ctx, next.next)
	if err != nil {
		return cutting{}, err
	}
	c.cut = &cutting{part: part}
	c.growth.begin(part.Stats())
	round := c.entries.open
	c.entries.open = next
	introduced, err := part.Place(ctx)
	if err != nil {
		return cutting{}, err
	}
	c.cut.prepared, err = c.entries.prepare(ctx, round, part, snap, introduced+1)
	return *c.cut, err
}

// nextRound looks again who is up, except at the end. Whoever does not answer now
// may have been up before, and is tried.
func (c *checkpointer) nextRound(ctx context.Context, over <-chan struct{}) (*round, error) {
	select {
	case <-over:
	default:
		looking, cancel := pace.Within(ctx, poll.AskLimit)
		defer cancel()
		if nodes, err := c.findNodes(looking); err == nil {
			return c.roundFor(c.entries.open.code, nodes)
		}
	}
	return c.roundFor(c.entries.open.code, c.entries.open.found)
}

// How long members that do not answer are given before they are asked again.
const (
	firstPause   = time.Second
	longestPause = time.Minute
)

// appendPatiently appends a checkpoint. While too few members answer, and nothing
// was refused, the same entry is offered again: the reading goes on in the meantime,
// and a long backup does not end because of a short outage. When the reading is over
// it is offered once more, and again if the whole network was out of reach.
func (c *checkpointer) appendPatiently(ctx context.Context, p prepared, over <-chan struct{}) (replica.Final, error) {
	last := false
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		final, err := c.submit(ctx, p.own)
		if ctx.Err() != nil || !lacksAnswers(err) {
			return final, err
		}
		if last {
			if !c.wasAway(ctx) {
				return final, err
			}
			continue
		}
		c.Warn("a checkpoint has to wait: %v", err)
		select {
		case <-time.After(pause):
		case <-over:
			last = true
		case <-ctx.Done():
			return replica.Final{}, err
		}
	}
}

// lacksAnswers reports whether an entry has found too few members, and none has refused it for good.
func lacksAnswers(err error) bool { return errors.Is(err, poll.ErrNoQuorum) && !poll.TurnedDown(err) }

// errNotFinal says that a snapshot would refer to a checkpoint that is in no certified entry.
var errNotFinal = errors.New("data stored earlier in this backup is not in a certified entry")

// checkFinal checks what "durable" rests on: all that the snapshot refers to is in its own entry, or in
// certified ones. What dedup names is; so are the checkpoints of this run, unless one was begun and is not final.
func (c *checkpointer) checkFinal() error {
	if c.cut != nil {
		return errNotFinal
	}
	return nil
}
