package backuprun

import (
	"context"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/snapshot/archiver"
	"holdfast/vault/catalog"
	"holdfast/vault/replica/history"
)

// comparison gives an archiver the earlier snapshots to compare files with.
type comparison struct {
	comparisonSession
	subject *subject
	dedup   *dedup
	options *archiver.Options // the archiver's
	trees   *watchedTrees
	opened  map[ident.CID]*archiver.Previous // gets the trees that begin has the archiver follow
}

// comparisonSession is what the comparison uses of a Session.
type comparisonSession interface {
	CheckRead() error
	IsForeign(entry ident.CID) bool
	ownTrees(ctx context.Context, links []history.Link) openTrees
	previousBackup(ctx context.Context, source [16]byte, skip func(ident.CID) bool) (catalog.Snapshot, error)
}

// begin lets the archiver skip files that are unchanged since an earlier
// snapshot of the same source in this lane, where this device can read it: the last
// complete one, and before it the newest checkpoint of each run that was interrupted
// since; where there is no complete one, related ones. A file is skipped only if every
// chunk of it is known to be stored.
func (c comparison) begin(ctx context.Context) (done func(), err error) {
	nothing := func() {}
	job := &c.subject.job
	readsPaths := job.Carry == nil && job.Stream == nil && len(job.Objects) == 0
	if job.Force || !readsPaths || c.CheckRead() != nil {
		return nothing, nil
	}
	earlier, err := c.subject.earlier(ctx)
	if err != nil {
		return nothing, err
	}
	// Another machine's snapshot may give a file any content under its true size and times.
	earlier = slices.DeleteFunc(earlier, func(snap catalog.Snapshot) bool { return c.IsForeign(snap.Link.CID) })
	if len(earlier) > 0 && earlier[0].Info.Partial {
		job.Continues(earlier[0])
	}
	if n := len(earlier); n == 0 || earlier[n-1].Info.Partial {
		earlier = append(earlier, c.subject.related(ctx)...)
	}
	if len(earlier) == 0 {
		c.countChanges(ctx, nil, nil)
		return nothing, nil
	}
	var links []history.Link
	for _, snap := range earlier {
		links = append(links, snap.Link)
	}
	r := c.trees
	r.openTrees = c.ownTrees(ctx, links)
	var known []*lookedUp
	var beside sync.WaitGroup
	own := c.dedup.ownChunksFor(earlier)
	for _, snap := range earlier {
		l := c.dedup.newLookedUp(r, snap.Info, own, &c.subject.sums)
		l.previous.ReadBeside(&beside)
		known = append(known, l)
		c.opened[snap.Link.CID] = l.previous
	}
	c.options.Unchanged = unchangedSince(known...)
	c.countChanges(ctx, earlier, known)
	return func() { r.Close(); beside.Wait() }, nil
}

// countChanges has the archiver count changes if that needs no tree besides those of known, which belong to earlier.
func (c comparison) countChanges(ctx context.Context, earlier []catalog.Snapshot, known []*lookedUp) {
	if !c.subject.job.CountChanges {
		return
	}
	before, err := c.previousBackup(ctx, c.subject.source(), c.IsForeign)
	switch i := slices.IndexFunc(earlier, func(s catalog.Snapshot) bool { return s.Link.CID == before.Link.CID }); {
	case err != nil || before.Closed != nil: // the backup goes on without counts
	case !before.Open:
		c.options.Compare = archiver.NoPrevious()
	case i >= 0:
		c.options.Compare = known[i].previous
	}
}
