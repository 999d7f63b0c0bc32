package catalog

import (
	"context"
	"errors"
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
)

// Examiner adds to Snapshot.Flaws what only the vault knows: which losses are open, which files they have touched, and which
// snapshot is sound. It is for one goroutine and one Sync. Each function may be nil.
type Examiner struct {
	// Losses returns the sudden losses that a snapshot follows, in any source of its machine.
	Losses func(context.Context, Snapshot) []Loss
	Read   func(context.Context, Snapshot) (Data, error)
	// List returns the snapshots that may be named in place of a flawed one, oldest first.
	List func(context.Context) []Snapshot
}

// Examiner returns one that reads from the network.
func (cat *Catalog) Examiner() Examiner {
	known := &knownLosses{cat: cat}
	read := func(ctx context.Context, snap Snapshot) (Data, error) { return cat.Read(ctx, snap, nil) }
	return Examiner{Losses: known.followedBy, Read: read, List: known.list}
}

// Marked returns a snapshot whose Flaws include the losses that it follows.
func (e Examiner) Marked(ctx context.Context, snap Snapshot) Snapshot {
	snap.losses = nil
	if e.Losses != nil && snap.Open && snap.Bucket == "" {
		all := e.Losses(ctx, snap)
		for _, ended := range []bool{false, true} { // an open loss is graver
			snap.losses = append(snap.losses, slices.DeleteFunc(slices.Clone(all), func(l Loss) bool { return l.Ended != ended })...)
		}
	}
	return snap
}

// Mark applies Marked to a list.
func (e Examiner) Mark(ctx context.Context, all []Snapshot) {
	for i := range all {
		all[i] = e.Marked(ctx, all[i])
	}
}

// Flaws is Snapshot.Flaws with only the first loss that has taken something that is asked for. In doubt a loss has.
func (e Examiner) Flaws(ctx context.Context, snap Snapshot, path string, o restorer.Options) (flaws []Flaw) {
	hasLoss := false
	for _, f := range e.Marked(ctx, snap).Flaws(path, o) {
		if f.Kind != AfterLoss {
			flaws = append(flaws, f)
		} else if !hasLoss && e.touches(ctx, f, o) {
			flaws = append(flaws, f)
			hasLoss = true
		}
	}
	return flaws
}

// OpenFlaws is Flaws without a loss that has ended. Only these hold anything back.
//
// SPEC: Once the loss has ended, that flaw changes no exit code.
func (e Examiner) OpenFlaws(ctx context.Context, snap Snapshot, path string, o restorer.Options) []Flaw {
	return slices.DeleteFunc(e.Flaws(ctx, snap, path, o), func(f Flaw) bool { return f.Loss.Ended })
}

func (e Examiner) touches(ctx context.Context, f Flaw, o restorer.Options) bool {
	if lister := f.Loss.Elsewhere; lister != nil && !e.hasLost(ctx, f, *lister, o) { // what has changed only since is ordinary work
		return false
	}
	return e.hasLost(ctx, f, f.Loss.Newest, o) // the files may be back
}

// hasLost reports whether a snapshot lacks something from before a loss. In doubt it does.
func (e Examiner) hasLost(ctx context.Context, f Flaw, later Snapshot, o restorer.Options) bool {
	if !f.Loss.Last.Open || e.Read == nil {
		return true
	}
	var trees [2]restorer.Rooted
	for i, snap := range []Snapshot{f.Loss.Last, later} {
		data, err := e.Read(ctx, snap)
		if err != nil {
			return true
		}
		defer data.Close()
		trees[i] = restorer.Rooted{Source: data, Root: snap.Info.Root, Path: f.site.pathIn(snap)}
	}
	return o.HasLost(ctx, trees[0], trees[1], f.site.rel)
}

// LastSound returns the newest snapshot before a flawed one that has the place of the flaw intact. It is not Open if there is none.
func (e Examiner) LastSound(ctx context.Context, snap Snapshot, f Flaw) Snapshot {
	if f.Kind == AfterLoss {
		return f.Loss.Last
	}
	if e.List == nil {
		return Snapshot{}
	}
	for _, earlier := range slices.Backward(e.List(ctx)) {
		// Another device could claim the host and the path.
		isOfMachine := earlier.Maker() == snap.Maker() && earlier.Info.Host == snap.Info.Host
		isCandidate := earlier.Open && !earlier.Info.Partial && !earlier.When().After(snap.When())
		if !isOfMachine || !isCandidate || earlier.Info.Scope().Omits(f.Path) || !earlier.Holds(f.Path) {
			continue
		}
		if len(e.Flaws(ctx, earlier, f.Path, restorer.Options{})) > 0 {
			continue
		}
		if e.has(ctx, earlier, f.Path) {
			return earlier
		}
		if !restorer.MayLack(earlier.Info, f.Path, restorer.Options{}) { // the path did not exist yet
			break
		}
	}
	return Snapshot{}
}

// has is true in doubt.
func (e Examiner) has(ctx context.Context, snap Snapshot, path string) bool {
	if e.Read == nil {
		return true
	}
	data, err := e.Read(ctx, snap)
	if err != nil {
		return true
	}
	defer data.Close()
	_, err = snapshot.Find(ctx, data, snap.Info.Root, path)
	return !errors.Is(err, snapshot.ErrNotFound)
}
