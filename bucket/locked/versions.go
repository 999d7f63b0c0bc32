package locked

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
)

// State says where a version is.
type State string

// The states.
const (
	Current  State = "current"  // a request without a version ID gets it
	Hidden   State = "hidden"   // it is in the bucket, below a newer version or a delete marker
	Unlocked State = "unlocked" // it is in the bucket, with a weaker lock than a hold shows
	Dropped  State = "dropped"  // only a hold has it
)

// Version is a version with content. Its Lock is the strongest that the bucket or a hold shows.
type Version struct {
	bucket.Held
	State  State
	Locked bool          // its Lock still protects it
	Newest bool          // only delete markers of its key are newer
	Hold   ident.CID     // the first commit that keeps it; zero if there is none yet
	Spare  []table.Chunk // the content in that commit, if the bucket has the version too
}

// Served reports whether a request without a version ID gets this version.
func (v Version) Served() bool { return v.State != Dropped && v.Current() }

// Versions yields the locked versions of one bucket, or of all for the empty name. They come by bucket and key, those of
// a key newest first. Nothing follows an error.
func (s *Set) Versions(ctx context.Context, name string) iter.Seq2[Version, error] {
	return s.walk(ctx, name, false)
}

// AllVersions is Versions with those that are not locked.
func (s *Set) AllVersions(ctx context.Context, name string) iter.Seq2[Version, error] {
	return s.walk(ctx, name, true)
}

// errStopped ends a walk whose caller has seen enough.
var errStopped = errors.New("the walk was stopped")

func (s *Set) walk(ctx context.Context, name string, all bool) iter.Seq2[Version, error] {
	return func(yield func(Version, error) bool) {
		names, err := []string{name}, error(nil)
		if name == "" {
			names, err = s.Names(ctx)
		}
		for i := 0; err == nil && i < len(names); i++ {
			last := ""
			err = s.merge(ctx, names[i], all, func(v Version) error {
				v.Locked, v.Newest, last = v.Lock.Protects(s.now), v.Key != last, v.Key
				if (all || v.Locked) && !yield(v, nil) {
					return errStopped
				}
				return nil
			})
		}
		if err != nil && !errors.Is(err, errStopped) {
			yield(Version{}, err)
		}
	}
}

// merge goes through a bucket and its holds side by side. Both are in the order of the versions' identities.
func (s *Set) merge(ctx context.Context, name string, all bool, use func(Version) error) error {
	next, stop := iter.Pull2(s.inHolds(ctx, name))
	defer stop()
	kept, failure, more := next()
	for h, err := range s.inBucket(ctx, name, all || more) {
		if err != nil {
			return err
		}
		v := Version{Held: h, State: Hidden}
		if h.Current() {
			v.State = Current
		}
		for ; more && failure == nil && bytes.Compare(kept.Identity(), h.Identity()) <= 0; kept, failure, more = next() {
			if !v.join(kept, s.now) {
				if err := use(kept); err != nil {
					return err
				}
			}
		}
		if failure != nil {
			return failure
		}
		if err := use(v); err != nil {
			return err
		}
	}
	for ; more && failure == nil; kept, failure, more = next() {
		if err := use(kept); err != nil {
			return err
		}
	}
	return failure
}

// join adds what a hold knows, if that is about the same version with the same content.
func (v *Version) join(kept Version, now time.Time) bool {
	if !bytes.Equal(v.Identity(), kept.Identity()) {
		return false
	}
	own, errOwn := v.Content()
	spare, errSpare := kept.Content()
	if errOwn != nil || errSpare != nil || !slices.EqualFunc(own, spare, func(a, b table.Chunk) bool { return a.ID == b.ID }) {
		return false
	}
	v.Hold, v.Spare = kept.Hold, spare
	if lock := v.Lock.With(kept.Lock, now); lock != v.Lock {
		v.Lock, v.State = lock, Unlocked
	}
	return true
}

// inBucket yields nothing for a missing bucket, nor for one without object lock unless it is wanted.
func (s *Set) inBucket(ctx context.Context, name string, wanted bool) iter.Seq2[bucket.Held, error] {
	b, err := bucket.Open(tablestore.Paged(ctx, s.present), name)
	if err == nil && (wanted || b.Locking) {
		return b.AllHeld()
	}
	return func(yield func(bucket.Held, error) bool) {
		if err != nil && !errors.Is(err, bucket.ErrNoBucket) {
			yield(bucket.Held{}, err)
		}
	}
}

func (s *Set) inHolds(ctx context.Context, name string) iter.Seq2[Version, error] {
	return func(yield func(Version, error) bool) {
		view, prefix := tablestore.Paged(ctx, s.kept), versionKey(bucket.Prefix(name))
		for row, err := range view.Scan(prefix) {
			if err == nil && !bytes.HasPrefix(row.Key, prefix) {
				return
			}
			var r record
			var h bucket.Held
			if err == nil {
				r, err = parseRecord(row)
			}
			if err == nil {
				h, err = r.held(view)
			}
			if !yield(Version{Held: h, State: Dropped, Hold: r.hold}, err) || err != nil {
				return
			}
		}
	}
}
