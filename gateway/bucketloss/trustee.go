package bucketloss

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/health/lossalarm"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/snapshot/loss"
	"holdfast/vault/failure"
)

const (
	// unreadAfter is how long looks may fail before that needs a person. Nodes and routers restart sooner.
	unreadAfter  = 5 * time.Minute
	mostCensuses = 1 << 30
)

// Trustee looks for sudden losses in a Store that only reads. It keeps its state in two files, and takes nothing from
// the table but the names and chunks of the objects. It is for one goroutine.
//
// SPEC: Whatever the writer stores, a look either compares the table with the trustee's own samples, or fails.
type Trustee struct {
	bookFile, censusFile string
	warn                 func(string)

	lookout
	read     int64 // as censuses.Read
	book     lossalarm.TrusteeBook
	changes  []func(*lossalarm.TrusteeBook) // that the book's file lacks
	unsaved  bool
	saveRest time.Duration // between two saves of changed samples: a second for each 10 KiB
	patience time.Duration // that a look may take
	doubt    error         // of the last audit

	progress, nextAudit, saved time.Time
}

// censuses is what a Trustee remembers across a restart.
type censuses struct {
	Read    int64 // the time of the state that the last whole look has seen, in milliseconds
	Buckets map[string]loss.Tracker
	Logs    map[string]logCensus `json:",omitempty"`
}

// NewTrustee goes on from the files that an earlier one has left.
func NewTrustee(bookFile, censusFile string, warn func(string)) *Trustee {
	t := &Trustee{bookFile: bookFile, censusFile: censusFile, warn: warn, lookout: lookout{strict: true, buckets: map[string]*tracked{}}}
	t.progress, t.nextAudit = time.Now(), time.Now().Add(firstAudit)
	t.patience = unreadAfter
	var stored censuses
	data, err := typed.ReadFile(censusFile, mostCensuses)
	if err == nil {
		err = json.Unmarshal(data, &stored)
	}
	if err == nil {
		t.read = stored.Read
		for name, b := range stored.Buckets {
			t.tracker(name).Tracker = b
			t.tracker(name).Log = stored.Logs[name]
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		warn(fmt.Sprintf("a sudden loss from before this start is not noticed: read %s: %v", censusFile, err))
	}
	t.book, _ = lossalarm.ReadTrusteeBook(bookFile) // save reports the damage
	if t.book.Unread.Why != "" {                    // an audit may have raised it
		t.nextAudit = time.Now()
	}
	return t
}

// Run looks as often as a Watch does, and tells the book after each look until ctx ends. The store is nil until it has opened.
func (t *Trustee) Run(ctx context.Context, store func() *tablestore.Store, tell func(lossalarm.TrusteeBook)) {
	t.keepLooking(ctx, time.Now, func(ctx context.Context) {
		if t.look(ctx, store()); ctx.Err() == nil {
			t.save(ctx, time.Minute)
			tell(t.book)
		}
	})
	t.save(ctx, 0)
}

// look judges the table. If it has not got further for a while, that is an alarm too.
func (t *Trustee) look(ctx context.Context, s *tablestore.Store) {
	until, err := int64(0), table.ErrUnavailable
	if s != nil {
		until, err = t.judgeFollowed(ctx, s)
		err = cmp.Or(err, t.audit(ctx, s))
	}
	switch {
	case err == nil && until != 0 && until != t.read:
		t.read, t.progress = until, time.Now()
		if t.book.Unread.Why != "" {
			t.changes = append(t.changes, func(b *lossalarm.TrusteeBook) { b.Unread = lossalarm.Unread{} })
		}
	case time.Since(t.progress) >= unreadAfter && t.book.Unread.Why == "" && ctx.Err() == nil:
		var since int64
		if s != nil {
			err = cmp.Or(s.Stats().Trouble, err, table.ErrUnavailable)
		}
		if t.read > 0 {
			since = t.goBack(ctx, s, time.UnixMilli(t.read), t.seenAt(t.read), time.Now().Add(searchTime)).UnixMilli() - 1
		}
		why := failure.Shorten(err.Error(), 200)
		t.changes = append(t.changes, func(b *lossalarm.TrusteeBook) { b.Unread.Since, b.Unread.Why = since, why })
	}
}

// judgeFollowed returns the time of the state that it has seen.
func (t *Trustee) judgeFollowed(ctx context.Context, s *tablestore.Store) (until int64, err error) {
	_, until = s.Followed()
	looking, cancel := context.WithTimeout(ctx, t.patience)
	defer cancel()
	found, err := t.judge(looking, s, time.UnixMilli(cmp.Or(until, t.read, time.Now().UnixMilli())), t.book.Book)
	t.allowLonger(looking)
	t.enter(ctx, s, found)
	maps.DeleteFunc(t.buckets, func(_ string, b *tracked) bool { return b.gone && b.changed != nil })
	return until, err
}

// allowLonger doubles the patience if it has run out. That has raised an alarm, and the table may only be large.
func (t *Trustee) allowLonger(ctx context.Context) {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		t.patience = min(2*t.patience, time.Hour)
	}
}

// enter adds losses to the book, each new one with a time at which its data can really be read.
func (t *Trustee) enter(ctx context.Context, s *tablestore.Store, found []finding) {
	deadline := time.Now().Add(searchTime)
	for _, f := range found {
		if f.Sudden != nil && !isLog(f.bucket) && t.book.IsNew(f.bucket, *f.Sudden) {
			since := &f.Sudden.Since.Time
			*since = t.goBack(ctx, s, time.UnixMilli(*since), states{f.bucket: f.Sudden.Had}, deadline).UnixMilli()
		}
		overtakes := slices.ContainsFunc(t.book.Losses, func(l loss.InBucket) bool { return l.IsOvertaken(f.bucket, f.Verdict) })
		hasFindings := f.Sudden != nil || f.Restored || f.News.Count > 0
		if hasFindings || overtakes {
			t.changes = append(t.changes, func(b *lossalarm.TrusteeBook) { b.Enter(f.bucket, f.Verdict) })
		}
		t.unsaved = true
	}
}

// save writes the book, and then the censuses if they have changed or are so old. So a crash can repeat a loss, and never drops one.
func (t *Trustee) save(ctx context.Context, old time.Duration) {
	var err error
	if len(t.changes) > 0 {
		old = 0
	} else if t.unsaved {
		old = min(old, t.saveRest)
	}
	t.book, err = lossalarm.ChangeTrusteeBook(context.WithoutCancel(ctx), t.bookFile, func(b *lossalarm.TrusteeBook) {
		for _, change := range t.changes {
			change(b)
		}
		b.News = loss.RecentNews(b.News, t.read)
	})
	if err == nil {
		t.changes = nil
	}
	if err == nil && time.Since(t.saved) >= old {
		all := censuses{t.read, map[string]loss.Tracker{}, map[string]logCensus{}}
		for name, b := range t.buckets {
			b.Tracker.Pack()
			all.Buckets[name] = b.Tracker
			if isLog(name) {
				all.Logs[name] = b.Log
			}
		}
		data, _ := json.Marshal(all) // it has only numbers, texts and bytes
		err = atomicfile.WriteOwned(t.censusFile, data, 0o600)
		t.unsaved, t.saved = err != nil, time.Now()
		t.saveRest = time.Duration(len(data)/(10<<10)) * time.Second
	}
	if err != nil {
		t.warn(fmt.Sprintf("a restart may forget what this gateway knows of sudden losses: %v", err))
	}
}

// DecideAsTrustee records a decision in the book of a profile's read-only gateways, and returns what it has ended.
// The alarm that the buckets cannot be read comes as a loss without a bucket.
// Exists is false if none has run. It uses no network.
func DecideAsTrustee(ctx context.Context, bookFile string, d Decision) (ended loss.Book, exists bool, refusal error) {
	if _, err := os.Stat(bookFile); errors.Is(err, fs.ErrNotExist) {
		return ended, false, nil
	}
	_, err := lossalarm.ChangeTrusteeBook(ctx, bookFile, func(b *lossalarm.TrusteeBook) {
		ended, refusal = d.record(&b.Book, slices.Clone(b.Losses))
		isMeant := d.means("") && (d.Only == "" || d.Only == lossalarm.UnreadID)
		if isMeant && b.Unread.Why != "" && !b.Unread.Accepted {
			b.Unread.Accepted = true
			ended.Losses = append(ended.Losses, loss.InBucket{})
		}
	})
	return ended, true, errors.Join(refusal, err)
}
