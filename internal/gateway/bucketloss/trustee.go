package bucketloss

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"io/fs"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/bucket/table"
	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/internal/vault/failure"
	"holdfast/internal/vault/loss"
	"holdfast/internal/vault/lossalarm"
)

const (
	// unreadAfter is how long looks may fail before that needs a person. Nodes and routers restart sooner.
	unreadAfter  = 5 * time.Minute
	mostCensuses = 1 << 30
)

// Trustee looks for sudden losses in a Store that only reads. It keeps its state in two files, and takes nothing from
// the table but the names and chunks of the objects. It is for one goroutine.
//
// SPEC: Whatever the writer stores, a look either compares the table with the trustee's own censuses, or fails.
type Trustee struct {
	bookFile, censusFile string
	warn                 func(string)
	random               *rand.Rand
	seed                 maphash.Seed

	censuses
	book     lossalarm.TrusteeBook
	changes  []func(*lossalarm.TrusteeBook) // that the book's file lacks
	tallies  map[string]tally               // of each bucket's last count
	seen     tablestore.Version             // by the last whole look
	unsaved  bool
	patience time.Duration // that a look may take
	doubt    error         // of the last audit

	progress, nextLook, nextAudit, saved time.Time
}

// censuses is what a Trustee remembers across a restart.
type censuses struct {
	Read    int64 // the time of the state that the last whole look has seen, in milliseconds
	Buckets map[string]*loss.Tracker
}

// NewTrustee goes on from the files that an earlier one has left.
func NewTrustee(bookFile, censusFile string, warn func(string)) *Trustee {
	t := &Trustee{bookFile: bookFile, censusFile: censusFile, warn: warn, seed: maphash.MakeSeed(), tallies: map[string]tally{}}
	t.random = rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())) //nolint:gosec // it only draws samples
	t.progress, t.nextAudit, t.Buckets = time.Now(), time.Now().Add(firstAudit), map[string]*loss.Tracker{}
	t.patience = unreadAfter
	var stored censuses
	data, err := typed.ReadFile(censusFile, mostCensuses)
	if err == nil {
		err = json.Unmarshal(data, &stored)
	}
	if err == nil {
		t.Read = stored.Read
		maps.Copy(t.Buckets, stored.Buckets)
		maps.DeleteFunc(t.Buckets, func(_ string, b *loss.Tracker) bool { return b == nil })
	} else if !errors.Is(err, fs.ErrNotExist) {
		warn(fmt.Sprintf("a sudden loss from before this start is not noticed: read %s: %v", censusFile, err))
	}
	t.book, _ = lossalarm.ReadTrusteeBook(bookFile) // save reports the damage
	if t.book.Unread.Why != "" {                    // an audit may have raised it
		t.nextAudit = time.Now()
	}
	return t
}

// Run looks as often as a Watch does, and tells the book every second until ctx ends. The store is nil until it has opened.
func (t *Trustee) Run(ctx context.Context, store func() *tablestore.Store, tell func(lossalarm.TrusteeBook)) {
	_ = bg.NewLoop("look for sudden losses", time.Second, func(ctx context.Context) error { // it ends only with ctx
		if !time.Now().Before(t.nextLook) {
			t.look(ctx, store())
		}
		if ctx.Err() == nil {
			t.save(ctx, time.Minute)
			tell(t.book)
		}
		return nil
	}, bg.AtOnce()).Run(ctx)
	t.save(ctx, 0)
}

// look judges the table. If it has not got further for a while, that is an alarm too.
func (t *Trustee) look(ctx context.Context, s *tablestore.Store) {
	until, err := int64(0), table.ErrUnavailable
	if s != nil {
		until, err = t.judge(ctx, s)
		err = cmp.Or(err, t.audit(ctx, s))
	}
	switch {
	case err == nil && until != 0 && until != t.Read:
		t.Read, t.progress = until, time.Now()
		if t.book.Unread.Why != "" {
			t.changes = append(t.changes, func(b *lossalarm.TrusteeBook) { b.Unread = lossalarm.Unread{} })
		}
	case time.Since(t.progress) >= unreadAfter && t.book.Unread.Why == "" && ctx.Err() == nil:
		var since int64
		if s != nil {
			err = cmp.Or(s.Stats().Trouble, err, table.ErrUnavailable)
		}
		if t.Read > 0 {
			since = t.goBack(ctx, s, time.UnixMilli(t.Read), t.newest(), time.Now().Add(searchTime)).UnixMilli() - 1
		}
		why := failure.Shorten(failure.Text(err), 200)
		t.changes = append(t.changes, func(b *lossalarm.TrusteeBook) { b.Unread.Since, b.Unread.Why = since, why })
	}
}

// judge returns the time of the state that it has seen. A bucket that cannot be read keeps no other from being judged.
func (t *Trustee) judge(ctx context.Context, s *tablestore.Store) (until int64, err error) {
	began := time.Now()
	version, until := s.Followed()
	now := time.UnixMilli(cmp.Or(until, t.Read, began.UnixMilli()))
	if version == t.seen && t.seen != (tablestore.Version{}) {
		for _, b := range t.Buckets {
			b.Unchanged(now, loss.Window)
		}
		return until, nil
	}
	looking, cancel := context.WithTimeout(ctx, t.patience)
	defer cancel()
	present, unlisted := names(looking, s)
	for _, name := range present {
		t.Buckets[name] = cmp.Or(t.Buckets[name], &loss.Tracker{})
	}
	var found []finding
	for name := range t.Buckets {
		var failure error
		found, failure = t.judgeBucket(looking, s, name, now, found)
		if _, exists := slices.BinarySearch(present, name); !exists && unlisted == nil && failure == nil {
			delete(t.Buckets, name)
			delete(t.tallies, name)
		}
		err = cmp.Or(err, failure)
	}
	t.nextLook = time.Now().Add(min(restFactor*time.Since(began), longestRest).Truncate(time.Second))
	t.allowLonger(looking)
	t.enter(ctx, s, found)
	if t.seen, err = version, cmp.Or(unlisted, err); err != nil {
		t.seen = tablestore.Version{}
	}
	return until, err
}

// allowLonger doubles the patience if it has run out. That has raised an alarm, and the table may only be large.
func (t *Trustee) allowLonger(ctx context.Context) {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		t.patience = min(2*t.patience, time.Hour)
	}
}

// finding is a sudden loss with the state before it.
type finding struct {
	loss.Sudden
	bucket string
	before loss.Census
}

func (t *Trustee) judgeBucket(ctx context.Context, s *tablestore.Store, name string, now time.Time, found []finding) ([]finding, error) {
	b := t.Buckets[name]
	b.Strict = true
	c, earlier := b.Count(now, t.random), slices.Clone(b.States)
	counted, err := t.count(ctx, s, name, c, t.oldest(name, loss.Census{Time: math.MaxInt64}))
	if err != nil {
		return found, err
	}
	last, known := t.tallies[name]
	if known && last.sum == counted.sum {
		b.Unchanged(now, loss.Window)
	} else if sudden, lost := b.Observe(c, loss.Window); lost {
		slices.Reverse(earlier)
		before := earlier[slices.IndexFunc(earlier, func(s loss.Census) bool { return s.Time == sudden.Since.UnixMilli() })]
		found = append(found, finding{sudden, name, before})
	}
	if err = readSpots(ctx, s, counted.spots, last.spots); err != nil {
		counted.spots = nil
	}
	t.tallies[name], t.unsaved = counted, t.unsaved || !known || last.sum != counted.sum
	return found, err
}

// enter adds losses to the book, each new one with a time at which its data can really be read.
func (t *Trustee) enter(ctx context.Context, s *tablestore.Store, found []finding) {
	deadline := time.Now().Add(searchTime)
	for _, f := range found {
		trial := t.book.Clone()
		trial.Add(f.bucket, f.Sudden)
		entered := func(l loss.InBucket) bool { return l.Bucket == f.bucket && l.Since/1000+1 == f.Since.Unix() }
		if slices.ContainsFunc(trial.Losses, entered) {
			f.Since = t.goBack(ctx, s, f.Since, states{f.bucket: f.before}, deadline)
		}
		t.changes = append(t.changes, func(b *lossalarm.TrusteeBook) { b.Add(f.bucket, f.Sudden) })
	}
}

// save writes the book, and then the censuses if they have changed or are so old. So a crash can repeat a loss, and never drops one.
func (t *Trustee) save(ctx context.Context, old time.Duration) {
	var err error
	t.book, err = lossalarm.ChangeTrusteeBook(context.WithoutCancel(ctx), t.bookFile, func(b *lossalarm.TrusteeBook) {
		for _, change := range t.changes {
			change(b)
		}
	})
	if err == nil {
		t.changes = nil
	}
	if err == nil && (t.unsaved || time.Since(t.saved) >= old) {
		short := censuses{t.Read, map[string]*loss.Tracker{}}
		for name, b := range t.Buckets {
			short.Buckets[name] = new(b.Short())
		}
		data, _ := json.Marshal(short) // it has only numbers and bytes
		err = atomicfile.WriteOwned(t.censusFile, data, 0o600)
		t.unsaved, t.saved = err != nil, time.Now()
	}
	if err != nil {
		t.warn(fmt.Sprintf("a restart may forget what this gateway knows of sudden losses: %v", err))
	}
}

// DecideAsTrustee records a decision in the book of a profile's read-only gateways, and counts what it has ended.
// Exists is false if none has run. It uses no network.
func DecideAsTrustee(ctx context.Context, bookFile string, d Decision) (ended int, exists bool, refusal error) {
	if _, err := os.Stat(bookFile); errors.Is(err, fs.ErrNotExist) {
		return 0, false, nil
	}
	_, err := lossalarm.ChangeTrusteeBook(ctx, bookFile, func(b *lossalarm.TrusteeBook) {
		if d.Always || !d.Accept {
			refusal = b.SetAlways(d.Bucket, d.Always)
		}
		ended = len(b.End(func(l loss.InBucket) bool { return d.means(l.Bucket) }))
		if d.means("") && b.Unread.Why != "" && !b.Unread.Accepted {
			b.Unread.Accepted, ended = true, ended+1
		}
	})
	return ended, true, errors.Join(refusal, err)
}
