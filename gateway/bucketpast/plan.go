package bucketpast

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketaccess"
)

// Count is a number of current objects, with their size.
type Count struct{ Objects, Bytes int64 }

func (c *Count) add(size int64) { c.Objects, c.Bytes = c.Objects+1, c.Bytes+size }

// Plan says what a rewind changes.
type Plan struct {
	Existed, Exists bool // the bucket, then and now
	Remade          bool // only if the settings stay: the bucket was deleted and made again since, so its owner may be another
	Blank           bool // nothing changes, since the prefix has no version or no change was chosen; something may be misspelt

	Back, Changed, Gone Count // Changed has the sizes of then
	Others              int64 // rows of old versions, delete markers, parts, uploads and settings
	Locked              int64 // versions that are locked now, and would go or get a weaker lock
	Access              bool  // the policy, the public access block or the ACL of the bucket changes

	Closed  bucketaccess.Closed // what stays less open than it was then
	Exposed int64               // versions that come back under settings which stay, and are more open than those of then

	Complete bool      // no write before that time can be missing
	Began    time.Time // a whole second after all earlier writes and before all changes; a rewind to it undoes this one

	// These are only for a rewind that keeps later work. Its Others counts objects and settings, not rows.
	Conflicts int64
	Unnamed   int64     // changes in the span that stay because they name no access key
	Ended     time.Time // after all changes
	Caveats   Caveats
	Reach     changes.Reach // of the chosen keys

	Held         []HeldState // that have versions which the rewind removes
	firstRemoved time.Time   // when the first of those versions came; zero if there is none
}

func (p *Plan) count(effect changes.Change) {
	switch effect.Kind {
	case changes.Added:
		p.Back.add(effect.Bytes)
	case changes.Replaced, changes.Metadata:
		p.Changed.add(effect.Bytes)
	case changes.Deleted:
		p.Gone.add(effect.Bytes)
	default:
		p.Others++
	}
}

// Empty reports whether the bucket is already as it was.
func (p Plan) Empty() bool { return p.Back.Objects+p.Changed.Objects+p.Gone.Objects+p.Others == 0 }

// PlanRewind compares a bucket in a table with its state at a time, and changes nothing. The error may be
// bucket.ErrNoBucket, or one of tablestore.OpenAt.
func PlanRewind(ctx context.Context, present table.Reader, l tablestore.Ledger, name string, to time.Time) (Plan, error) {
	r := Rewinding{Bucket: name, To: to}
	past, err := tablestore.SelectAt(ctx, l, to, "", r.needed())
	if err != nil {
		return Plan{}, err
	}
	defer past.Close() // it removes a cache
	p, _, err := r.compare(ctx, past, present, l.Now())
	return p, err
}

// needed returns the rows that the table of the past must have.
func (r Rewinding) needed() table.Selection { return bucket.Select(r.Bucket, r.prefixes()...) }

// scope returns the rows that the rewind changes, and loads those that the past lacks.
// A bucket cannot be deleted while a part of it comes back.
func (r Rewinding) scope(ctx context.Context, past *tablestore.Snapshot, present table.Reader) (tablestore.Scope, error) {
	if err := r.check(); err != nil || r.whole() {
		return tablestore.Scope{Prefixes: r.needed().Prefixes}, err
	}
	var all [][]byte
	for _, prefix := range r.prefixes() {
		rows, err := bucket.RowsBelow(r.Bucket, prefix, tablestore.Paged(ctx, past), tablestore.Paged(ctx, present))
		if err != nil {
			return tablestore.Scope{}, err
		}
		all = append(all, rows...)
	}
	return tablestore.Scope{Prefixes: tablestore.Disjoint(all), Keep: bucket.SettingsKey(r.Bucket)}, past.Include(ctx, all)
}

// compare returns the Plan and its rows. With a refusal, Began is zero.
func (r Rewinding) compare(ctx context.Context, past *tablestore.Snapshot, present table.Reader, now time.Time) (Plan, tablestore.Undoing, error) {
	scope, err := r.scope(ctx, past, present)
	if err != nil {
		return Plan{}, nil, err
	}
	then, err := open(ctx, past, r.Bucket)
	if err != nil {
		return Plan{}, nil, err
	}
	today, err := open(ctx, present, r.Bucket)
	if err != nil {
		return Plan{}, nil, err
	}
	p := Plan{Existed: then != nil, Exists: today != nil, Complete: past.Complete, Began: nextSecond(now)}
	var stays *bucket.Bucket // whose settings the old versions must fit
	if !r.whole() {
		if p.Existed && !p.Exists {
			return Plan{}, nil, ErrDeleted
		}
		stays = today
		p.Remade = p.Existed && !then.Created.Equal(today.Created)
	}
	newGuard, err := guardsBetween(r.Bucket, then, today)
	if err != nil {
		return Plan{}, nil, err
	}
	differences := tablestore.Differences(ctx, past, present, scope.Prefixes...)
	rows := func() iter.Seq2[tablestore.Difference, error] { return newGuard().Limited(differences) }
	guard := newGuard()
	for d, err := range guard.Limited(differences) {
		if err == nil {
			err = cmp.Or(p.add(d, then, stays), r.list(d))
			p.noteRemoved(d, r.To)
		}
		if err != nil {
			return Plan{}, nil, err
		}
	}
	p.Closed = guard.Closed
	p.Caveats.LaterRules = guard.LaterRules()
	p.Exposed = guard.Exposed
	p.Access = p.Access && p.Existed
	if !p.Existed && !p.Exists && p.Empty() { // an interrupted rewind may have left rows
		return Plan{}, nil, fmt.Errorf("%w, and did not at that time", bucket.ErrNoBucket)
	}
	if stays != nil && p.Empty() {
		p.Blank = !slices.ContainsFunc(r.prefixes(), func(prefix string) bool {
			some, err := stays.Versions(bucket.Query{Prefix: prefix, Max: 1})
			return err != nil || len(some.Items) > 0
		})
	}
	return p, rows, nil
}

// list tells Each of a setting or a current object.
func (r Rewinding) list(d tablestore.Difference) error {
	if r.Each == nil {
		return nil
	}
	s, ok := bucket.SubjectOf(d.Key())
	if !ok {
		return nil
	}
	effect, err := changes.Describe(s, tablestore.Difference{Then: d.Now, Now: d.Then})
	if err != nil || effect.Kind == changes.Versions {
		return err
	}
	return r.Each(Item{Change: effect, Setting: s.Setting})
}

// open returns a bucket that can be read at length, or nil if there is none.
func open(ctx context.Context, r table.Reader, name string) (*bucket.Bucket, error) {
	b, err := bucket.Open(tablestore.Paged(ctx, r), name)
	if errors.Is(err, bucket.ErrNoBucket) {
		return nil, nil
	}
	return b, err
}

// addChange counts the row that a rewind writes.
func (p *Plan) addChange(d tablestore.Difference) error {
	old, err := bucket.VersionIn(d.Then)
	if err != nil {
		return err
	}
	present, err := bucket.VersionIn(d.Now)
	if err != nil {
		return err
	}
	switch was, is := old != nil && old.Current(), present != nil && present.Current(); {
	case was && is:
		p.Changed.add(old.Size)
	case was:
		p.Back.add(old.Size)
	case is:
		p.Gone.add(present.Size)
	default:
		p.Others++
		p.Access = p.Access || changesAccess(d)
	}
	return nil
}

// add also checks that the old version fits the bucket that stays, and counts a lock that is weakened.
func (p *Plan) add(d tablestore.Difference, then, stays *bucket.Bucket) error {
	if err := p.addChange(d); err != nil {
		return err
	}
	if old, _ := bucket.VersionIn(d.Then); old != nil && stays != nil { // addChange has read both rows
		if err := stays.Fits(old); err != nil {
			return err
		}
	}
	present, _ := bucket.VersionIn(d.Now)
	if present == nil {
		return nil
	}
	weakened, err := weakens(then, present, p.Began)
	if weakened {
		p.Locked++
	}
	return err
}

// weakens reports whether a version has a lock now that it did not have in the old bucket, which may be nil.
func weakens(then *bucket.Bucket, o *bucket.Object, now time.Time) (bool, error) {
	if (bucket.Lock{}).Covers(o.Lock, now) {
		return false, nil
	}
	if then == nil {
		return true, nil
	}
	old, err := then.Object(o.Key, o.Version())
	if bucket.Missing(err) {
		return true, nil
	} else if err != nil {
		return false, err
	}
	return !bytes.Equal(old.Identity(), o.Identity()) || !old.Lock.Covers(o.Lock, now), nil
}
