package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
)

// Why Delete does not go with other options.
var (
	ErrDeleteFirst = errors.New("it would remove what programs add to the folders of the files that come first")
	ErrDeleteHosts = errors.New("sources of one host share a folder")
)

// DeleteError says why a snapshot must not be restored with Delete. It is a restorer.ErrDeleteUnsafe.
type DeleteError struct {
	Snapshot catalog.Snapshot
	Why      error
}

func (e *DeleteError) Error() string {
	return fmt.Sprintf("%v with %s: %v", restorer.ErrDeleteUnsafe, e.Snapshot.Title(), e.Why)
}

func (e *DeleteError) Unwrap() []error { return []error{restorer.ErrDeleteUnsafe, e.Why} }

// checkDelete is the part of the guards that needs none of the snapshot's data.
func checkDelete(snap catalog.Snapshot, o restorer.Options) error {
	if err := cmp.Or(snap.Doubt, snap.Info.CheckDelete()); o.Delete && err != nil {
		return &DeleteError{snap, err}
	}
	return nil
}

// checkExclusions comes after the other guards, because the user can overcome only this one.
func checkExclusions(snap catalog.Snapshot, o restorer.Options) error {
	if err := restorer.CheckExclusions(snap.Info, o); o.Delete && err != nil {
		return &DeleteError{snap, err}
	}
	return nil
}

// guard returns the options with which a pass is safe, or a DeleteError. The Restorer would refuse
// too, but only after Config.Ask has put its question.
func (r *Run) guard(ctx context.Context, p Pass) (restorer.Options, error) {
	o := restorer.Limit(p.Snapshot.Info, r.withoutHeld(p))
	o.Check, o.Sync, o.Lost = r.src.Check, true, isLost
	o.Past, o.MadeHere = r.pastOf(p.Snapshot), r.src.madeHere(p.Snapshot)
	if r.src.Home.Dir != "" {
		o.Own = slices.Concat(o.Own, r.src.Home.StateDirs())
	}
	if err := checkDelete(p.Snapshot, o); err != nil || !o.Delete {
		return o, err
	}
	if err := p.Snapshot.Info.CheckLayout(ctx, p.Data, p.Path); err != nil {
		return o, &DeleteError{p.Snapshot, err}
	}
	return o, checkExclusions(p.Snapshot, o)
}

// Patterns compiles the patterns of a restore: ./photos is what lies directly in the target. Folded ones
// ignore case.
func Patterns(exact []string, folded ...string) (*snapshot.Matcher, error) {
	var out []string
	for _, p := range slices.Concat(exact, folded) {
		out = append(out, snapshot.PatternFrom("/", p))
	}
	return snapshot.NewMatcher(out[:len(exact)], out[len(exact):])
}
