package bucketpast

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/changes"
	"holdfast/bucket/journal"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketloss"
	"holdfast/snapshot/dblog"
)

// Refusals of Rewind. Nothing was changed.
var (
	// ErrLocked says that Plan.Locked is not 0.
	ErrLocked = errors.New("the rewind would remove or unlock versions that are locked now")
	// ErrIncomplete says that Plan.Complete is false.
	ErrIncomplete = errors.New("nodes that may have writes from before that time have not sent them; holdfast status says why")
	// ErrExposes says that Plan.Exposed is not 0.
	ErrExposes = errors.New("the bucket is more open than at that time, so the objects that come back would be too")
	// ErrDeleted says that a prefix has no bucket to come back into.
	ErrDeleted = errors.New("the bucket was deleted since that time, and the rewind of a prefix does not make it again")
	// ErrLog follows the name of a bucket that takes a database's log.
	ErrLog = errors.New("holds a database's log, and is never rewound")
)

// Rewinding asks for a bucket as it was at a time. If it did not exist then, it is removed.
type Rewinding struct {
	Bucket string
	Prefix string // if any, only the keys that begin with it come back, and the bucket keeps its settings
	To     time.Time

	Prefixes []string        // stand in for Prefix
	Undo     *changes.Choice // stands in for To: only these changes are undone, and no write is stopped
	Missing  bool            // only objects that have no current version come back, and no write is stopped

	Reopen    bool      // only access changes: it becomes what the rewind would make it without its Guard
	MissingAt time.Time // with Reopen and Missing: only for the objects that were missing at this time

	DryRun     bool
	Expose     bool             // go on in spite of ErrExposes
	DropLocked bool             // go on in spite of ErrLocked, once holds keep those versions
	Incomplete bool             // go on in spite of ErrIncomplete
	Planned    func(Plan)       // is called before any change or refusal; may be nil
	Each       func(Item) error // is told of each object and setting; may be nil
}

// someObjects stands for the prefix of a rewind that has no single one.
const someObjects = "*"

func (r Rewinding) keepsLaterWork() bool { return r.Undo != nil || r.Missing || r.Reopen }

// prefixes returns none for the whole bucket.
func (r Rewinding) prefixes() []string {
	if len(r.Prefixes) == 0 && r.Prefix != "" {
		return []string{r.Prefix}
	}
	return r.Prefixes
}

func (r Rewinding) whole() bool { return len(r.prefixes()) == 0 }

func (r Rewinding) check() error {
	partial := !r.whole() || r.keepsLaterWork()
	_, isLog := dblog.DatabaseOf(r.Bucket)
	switch {
	case isLog:
		return fmt.Errorf("bucket %s %w", r.Bucket, ErrLog)
	case !bucket.ValidName(r.Bucket) && (partial || !bucket.Internal(r.Bucket)):
		return bucket.ErrName
	case slices.ContainsFunc(r.prefixes(), func(p string) bool { return !bucket.ValidPrefix(p) }):
		return fmt.Errorf("%w, and a prefix ends in a slash", bucket.ErrKey)
	}
	return nil
}

// Rewind brings a bucket back, and returns what that has changed. Writes to the bucket, or below the prefix, get
// table.ErrUnavailable meanwhile. After an interruption the bucket is partly rewound, and the same call finishes it.
// The error may also be one of PlanRewind.
func (k *Keeper) Rewind(ctx context.Context, r Rewinding) (Plan, error) {
	if err := r.check(); err != nil {
		return Plan{}, err
	}
	p, err := k.rewind(ctx, r)
	if err != nil || r.Reopen {
		return p, err
	}
	// The rewind is done, so neither step may fail it.
	if !r.DryRun {
		_ = k.noteRewind(ctx) // the hold then waits for its day
	}
	p.Held, _ = k.heldSince(ctx, p.firstRemoved) // hold list has the states too
	return p, nil
}

func (k *Keeper) rewind(ctx context.Context, r Rewinding) (p Plan, err error) {
	still := k.store.Stillness()
	if r.whole() && !r.DryRun { // closed logs take less room, and their changes can be read without their content
		_ = k.store.CommitLogs(ctx) // the store reports a failed commit, and the rewind does not need it
	}
	ctx = journal.Patiently(k.store.Guiding(ctx))
	if r.Reopen {
		return k.reopen(ctx, r, still)
	}
	if r.keepsLaterWork() {
		return k.mend(ctx, r, still)
	}
	past, err := k.store.At(ctx, r.To, r.needed())
	if err != nil {
		return p, err
	}
	defer past.Close() // it removes a cache
	plan := func() (rows tablestore.Undoing, err error) {
		p, rows, err = r.compare(ctx, past, k.store, k.vault.Now())
		if err == nil && r.Planned != nil {
			r.Planned(p)
		}
		return rows, err
	}
	if r.DryRun {
		_, err = plan()
		return p, err
	}
	resume := func(bool) error { return nil }
	find := func() (tablestore.Scope, error) { return r.scope(ctx, past, k.store) }
	err = k.store.RewindScope(ctx, past, find, func(scope tablestore.Scope) (tablestore.Undoing, error) {
		rows, err := plan()
		if err != nil {
			return nil, err
		}
		if err := k.approve(ctx, r, p); err != nil || p.Empty() {
			return rows, err
		}
		p.Began = k.beginning(still, scope.Prefixes)
		resume, err = k.announce(ctx, r, p, rows())
		return rows, err
	})
	return p, errors.Join(err, resume(err == nil))
}

// beginning returns Plan.Began. That is the present second if the rows have not changed in it, which spares the wait for the next.
func (k *Keeper) beginning(still tablestore.Stillness, rows [][]byte) time.Time {
	now := k.vault.Now()
	if second := now.Truncate(time.Second); still.Since(now, rows).Before(second) {
		return second
	}
	return nextSecond(now)
}

// announce tells the watch for losses, and waits so that Began is before all changes. Resume is never nil.
func (k *Keeper) announce(ctx context.Context, r Rewinding, p Plan, rows iter.Seq2[tablestore.Difference, error]) (resume func(bool) error, err error) {
	intent := bucketloss.Rewind{Bucket: r.Bucket, Prefix: r.Prefix, To: r.To, Locked: p.Locked, Changes: rows}
	if r.keepsLaterWork() || len(r.Prefixes) > 0 {
		intent.Prefix = someObjects
	}
	if resume, err = k.losses.Rewinding(ctx, intent); err != nil {
		return resume, err
	}
	select {
	case <-time.After(min(p.Began.Sub(k.vault.Now()), time.Second) + 10*time.Millisecond):
	case <-ctx.Done():
	}
	return resume, ctx.Err()
}

// approve lets no lock defeat a rewind, and no rewind destroy a locked version.
//
// SPEC: A rewind that would remove a locked version or weaken its lock is refused unless it is told to go on. It then
// first makes the holds of all locked versions.
func (k *Keeper) approve(ctx context.Context, r Rewinding, p Plan) error {
	switch {
	case !p.Complete && !r.Incomplete:
		return ErrIncomplete
	case p.Exposed > 0 && !r.Expose:
		return ErrExposes
	case p.Locked == 0:
		return nil
	case !r.DropLocked:
		return ErrLocked
	}
	_, err := k.holdLocked(ctx)
	return err
}
