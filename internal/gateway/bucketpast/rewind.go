package bucketpast

import (
	"context"
	"errors"
	"time"

	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/gateway/bucketloss"
)

// Refusals of Rewind. Nothing was changed.
var (
	// ErrLocked says that Plan.Locked is not 0.
	ErrLocked = errors.New("the rewind would remove or unlock versions that are locked now")
	// ErrIncomplete says that Plan.Complete is false.
	ErrIncomplete = errors.New("nodes that may have writes from before that time do not answer")
	// ErrDeleted says that a prefix has no bucket to come back into.
	ErrDeleted = errors.New("the bucket was deleted since that time, and the rewind of a prefix does not make it again")
)

// Rewinding asks for a bucket as it was at a time. If it did not exist then, it is removed.
type Rewinding struct {
	Bucket string
	Prefix string // if any, only the keys that begin with it come back, and the bucket keeps its settings
	To     time.Time

	DryRun     bool
	DropLocked bool       // go on in spite of ErrLocked, once holds keep those versions
	Incomplete bool       // go on in spite of ErrIncomplete
	Planned    func(Plan) // is called before any change or refusal; may be nil
}

// Rewind brings a bucket back, and returns what that has changed. Writes to the bucket, or below the prefix, get
// table.ErrUnavailable meanwhile. After an interruption the bucket is partly rewound, and the same call finishes it.
// The error may also be one of PlanRewind.
func (k *Keeper) Rewind(ctx context.Context, r Rewinding) (p Plan, err error) {
	if !r.DryRun { // so that the old content is in segments, and need not be copied
		if _, err := k.store.Commit(ctx); err != nil {
			return p, err
		}
	}
	past, err := k.store.At(ctx, r.To, r.needed()...)
	if err != nil {
		return p, err
	}
	defer past.Close() // it removes a cache
	plan := func() (err error) {
		if p, err = r.compare(ctx, past, k.store, k.vault.Now()); err == nil && r.Planned != nil {
			r.Planned(p)
		}
		return err
	}
	if r.DryRun {
		err = plan()
		return p, err
	}
	resume := func(bool) error { return nil }
	find := func() (tablestore.Scope, error) { return r.scope(ctx, past, k.store) }
	err = k.store.RewindScope(ctx, past, find, func() error {
		if err := plan(); err != nil {
			return err
		}
		if err := k.approve(ctx, r, p); err != nil || p.Empty() {
			return err
		}
		scope, err := find()
		if err != nil {
			return err
		}
		changes := tablestore.Differences(ctx, past, k.store, scope.Prefixes...)
		intent := bucketloss.Rewind{Bucket: r.Bucket, Prefix: r.Prefix, To: r.To, Locked: p.Locked, Changes: changes}
		if resume, err = k.losses.Rewinding(ctx, intent); err != nil {
			return err
		}
		select {
		case <-time.After(min(p.Began.Sub(k.vault.Now()), time.Second) + 10*time.Millisecond): // so that Began is before all changes
		case <-ctx.Done():
		}
		return ctx.Err()
	})
	return p, errors.Join(err, resume(err == nil))
}

// approve lets no lock defeat a rewind, and no rewind destroy a locked version.
//
// SPEC: A rewind that would remove a locked version or weaken its lock is refused unless it is told to go on. It then
// first makes the holds of all locked versions.
func (k *Keeper) approve(ctx context.Context, r Rewinding, p Plan) error {
	switch {
	case !p.Complete && !r.Incomplete:
		return ErrIncomplete
	case p.Locked == 0:
		return nil
	case !r.DropLocked:
		return ErrLocked
	}
	_, err := k.holdLocked(ctx)
	return err
}
