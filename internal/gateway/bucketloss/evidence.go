package bucketloss

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"math"
	"slices"
	"time"

	"holdfast/internal/bucket"
	"holdfast/internal/bucket/table"
	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/gateway/ipfs/roots"
	"holdfast/internal/vault/loss"
)

// This file holds how a Trustee checks what a writer could forge: digests, the places of chunks, commits and times.

const (
	spotsInBucket = 8
	leastLacking  = 10          // objects; a few may change between a census and an audit
	searchTime    = time.Minute // that an alarm waits for its time to be checked

	firstAudit = 10 * time.Minute // after the start
	auditEvery = time.Hour
)

// tally is what a count says beside its census.
type tally struct {
	sum   uint64        // is equal for equal states
	spots []table.Chunk // of the objects with the lowest secret hashes, so they seldom change
}

// count adds a bucket's objects to a census. It believes neither their digests nor their dates.
// Half of the spots are in an old census, so that new junk cannot displace them.
func (t *Trustee) count(ctx context.Context, r table.Reader, name string, c *loss.Counter, old loss.Census) (out tally, err error) {
	if name == roots.Bucket {
		err = countRoots(ctx, r, func(it loss.Item) { c.Add(it); out.sum += maphash.Comparable(t.seed, it) })
		return out, err
	}
	var ranks [2][]uint64
	var spots [2][]table.Chunk
	known := old.Contents()
	var text []byte
	for o, err := range bucket.Objects(ctx, r, name, "") {
		if errors.Is(err, bucket.ErrNoBucket) {
			break
		} else if err != nil {
			return out, fmt.Errorf("list bucket %s: %w", name, err)
		} else if o.Key == "" { // a page that ends with it would begin the listing anew
			return out, fmt.Errorf("list bucket %s: an object has no key", name)
		}
		text = fmt.Appendf(text[:0], "%d %d %s", o.Size, len(o.Key), o.Key)
		for _, chunk := range o.Chunks {
			text = append(text, chunk.ID[:]...)
		}
		content, rank := sha256.Sum256(text), maphash.Bytes(t.seed, text)
		c.Add(loss.Item{Name: o.Key, Content: [8]byte(content[:]), Size: min(max(o.Size, 0), 1<<43)})
		out.sum += rank
		i := 0
		if known[[8]byte(content[:])] {
			i = 1
		}
		if at, _ := slices.BinarySearch(ranks[i], rank); at < spotsInBucket && len(o.Chunks) > 0 {
			n, chunk := min(len(ranks[i]), spotsInBucket-1), o.Chunks[rank%uint64(len(o.Chunks))]
			ranks[i], spots[i] = slices.Insert(ranks[i][:n], at, rank), slices.Insert(spots[i][:n], at, chunk)
		}
	}
	out.spots = append(spots[0], spots[1]...)
	return out, nil
}

// readSpots reads from the nodes those chunks that were not read before.
func readSpots(ctx context.Context, r table.Reader, spots, before []table.Chunk) error {
	ctx, cancel := context.WithTimeout(table.WithCaching(ctx, table.Uncached), time.Minute)
	defer cancel()
	fresh := slices.DeleteFunc(slices.Clone(spots), func(c table.Chunk) bool { return slices.Contains(before, c) })
	return r.Read(ctx, fresh, func(int, []byte) error { return nil })
}

// states has one census of each of some buckets.
type states map[string]loss.Census

func (t *Trustee) newest() states {
	all := states{}
	for name, b := range t.Buckets {
		if len(b.States) > 0 {
			all[name] = b.States[len(b.States)-1]
		}
	}
	return all
}

// oldest returns a bucket's first census with content, unless another one is no later.
func (t *Trustee) oldest(name string, other loss.Census) loss.Census {
	if b := t.Buckets[name]; b != nil {
		if i := slices.IndexFunc(b.States, func(s loss.Census) bool { return s.Filled > 0 && s.Time < other.Time }); i >= 0 {
			return b.States[i]
		}
	}
	return other
}

// shortfall is what the vault's table at some time lacks of the trustee's censuses.
type shortfall struct {
	gone   int64
	halved bool      // a bucket lacks more than half
	last   time.Time // of that table's latest transaction
}

// compare loads the table from the vault, as a new gateway would, as it was just before a whole second.
func (t *Trustee) compare(ctx context.Context, s *tablestore.Store, second time.Time, want states) (f shortfall, err error) {
	past, err := s.At(ctx, second.Add(-time.Millisecond))
	if err != nil {
		return f, err
	}
	defer past.Close()
	f.last = past.Time
	for _, name := range slices.Sorted(maps.Keys(want)) {
		c := (&loss.Tracker{States: []loss.Census{want[name]}}).Count(second, t.random)
		counted, err := t.count(ctx, past, name, c, t.oldest(name, want[name]))
		if err = cmp.Or(err, readSpots(ctx, past, counted.spots, nil)); err != nil {
			return f, err
		}
		gone := c.Since(want[name]).Gone
		f.gone, f.halved = f.gone+gone, f.halved || gone >= leastLacking && 2*gone > want[name].Filled
	}
	return f, nil
}

// goBack returns the whole second before which the vault has most of some censuses. That is earlier than their own
// time if the writer has dated its transactions back. The store may be nil.
func (t *Trustee) goBack(ctx context.Context, s *tablestore.Store, from time.Time, want states, deadline time.Time) time.Time {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	best, least := from.Truncate(time.Second), int64(math.MaxInt64)
	for second, step := best, time.Second; s != nil && least > 0 && step < loss.Settled && ctx.Err() == nil; step *= 2 {
		f, err := t.compare(ctx, s, second, want)
		if errors.As(err, new(*tablestore.TooEarlyError)) || err == nil && f.gone > least {
			break
		} else if err == nil && f.gone < least {
			best, least = second, f.gone
		}
		if second = second.Add(-step); !f.last.IsZero() && f.last.Before(second) {
			second = f.last.Truncate(time.Second)
		}
	}
	return best
}

// audit checks now and then that the commits still give the table. The store follows the logs, and so misses false runs.
func (t *Trustee) audit(ctx context.Context, s *tablestore.Store) error {
	began := time.Now()
	if _, until := s.Followed(); until > 0 && len(t.Buckets) > 0 && len(t.changes) == 0 && !began.Before(t.nextAudit) {
		ctx, cancel := context.WithTimeout(ctx, 2*t.patience)
		defer cancel()
		want := t.newest()
		maps.DeleteFunc(want, func(name string, _ loss.Census) bool { return slices.Contains(t.book.Always, name) })
		f, err := t.compare(ctx, s, time.UnixMilli(until).Truncate(time.Second), want)
		t.allowLonger(ctx)
		if err == nil && f.halved {
			err = errors.New("the commits lack most of the objects that the logs have shown")
		}
		if t.doubt, t.nextAudit = err, time.Now().Add(time.Minute); err == nil {
			t.nextAudit = time.Now().Add(max(auditEvery, restFactor*time.Since(began)))
		}
	}
	return t.doubt
}
