package bucketpast

import (
	"bytes"
	"context"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
)

// This file holds which held states have what a rewind removes.

// HeldState is a monthly or yearly state.
type HeldState struct {
	ID          string // of its commit
	Date, Until time.Time
}

// since returns the time from which on the rewind undoes changes.
func (r Rewinding) since() time.Time {
	if r.Undo != nil {
		return r.Undo.Since
	}
	return r.To
}

// noteRemoved remembers when the first version came that the rewind removes. It undoes changes after since.
func (p *Plan) noteRemoved(d tablestore.Difference, since time.Time) {
	present, _ := bucket.VersionIn(d.Now) // the plan has read both rows
	old, _ := bucket.VersionIn(d.Then)
	switch {
	case present == nil, present.Marker:
		return
	case old != nil && bytes.Equal(old.Identity(), present.Identity()): // only its tags, ACL or lock change
		return
	case !present.Current() && present.Modified.Before(since): // it becomes the current version again
		return
	}
	came := present.Modified
	if came.Before(since) { // its date is only the writer's claim
		came = since
	}
	if p.firstRemoved.IsZero() || came.Before(p.firstRemoved) {
		p.firstRemoved = came
	}
}

// heldSince returns the held states that have a version which came at some time, and was still there for the rewind.
//
// SPEC: A rewind names each held state that has a version which it removes.
func (k *Keeper) heldSince(ctx context.Context, came time.Time) (all []HeldState, _ error) {
	if came.IsZero() {
		return nil, nil
	}
	held, err := tablestore.HeldStates(ctx, k.vault, k.vault.Now())
	for _, s := range held {
		if !s.Changed.Before(came) && !s.Date().Before(came.Truncate(time.Second)) {
			all = append(all, HeldState{s.Entry.Hex(), s.Date(), s.HeldUntil})
		}
	}
	return all, err
}
