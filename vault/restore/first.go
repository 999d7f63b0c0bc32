package restore

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
)

// early runs pass once for each pattern of Config.First. Only what would end the full restore ends it:
// that one reports the failures.
func (r *Run) early(ctx context.Context, o restorer.Options, pass func(restorer.Options) error) error {
	for i, m := range r.cfg.First {
		start := time.Now()
		if err := r.fetch(ctx, m); err != nil {
			return err
		}
		r.first, r.firstKept = Ready{Index: i, Mixed: r.out.Mixed}, map[string]bool{}
		r.first.Lacking = slices.ContainsFunc(r.passed, func(s catalog.Snapshot) bool { return s.MayMatch(m) })
		if err := pass(o.EarlyPass(m)); ctx.Err() != nil || errors.Is(err, snapshot.ErrFull) {
			return err
		}
		r.first.Unmatched, r.first.Kept, r.first.Took = len(m.Unmatched()) > 0, len(r.firstKept), time.Since(start)
		r.tell(r.first)
	}
	return r.fetch(ctx, nil)
}

func (r *Run) fetch(ctx context.Context, first *snapshot.Matcher) error {
	if r.src.Fetch == nil || len(r.cfg.First) == 0 {
		return nil
	}
	return r.src.Fetch(ctx, first)
}

// earlyIn is the early pass over one snapshot.
func (r *Run) earlyIn(ctx context.Context, snap catalog.Snapshot, path string, o restorer.Options) error {
	next := o.Progress
	o.Progress = func(e snapshot.Event) {
		if e.Kept && r.keepsUnasked(snap) {
			r.firstKept[o.Target+e.Path] = true
		} else if len(r.firstKept) > 0 { // a newer source has the file as it is
			delete(r.firstKept, o.Target+e.Path)
		}
		if next != nil {
			next(e)
		}
	}
	count := &object.Counters{}
	sum, err := r.pass(ctx, Pass{Snapshot: snap, Path: path, Options: o}, count)
	r.fetchedEarly[snap.ID()] += count.Fetched.Load()
	r.first.Files += sum.Files + sum.Others + sum.Skipped
	r.first.Bytes += sum.Bytes + sum.SkippedBytes
	r.first.Lacking = r.first.Lacking || snap.Doubt != nil || restorer.MayLack(snap.Info, path, restorer.Options{Include: o.First, Exclude: o.Exclude})
	if r.first.Failed += sum.Failed; err != nil {
		r.first.Failed++
	}
	return err
}
