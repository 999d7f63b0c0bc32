package bucketloss

import (
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"maps"
	"math"
	"slices"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/snapshot/loss"
)

// This file holds how a Trustee checks what a writer could forge: the places of chunks, commits and times.

const (
	spotsInBucket = 8
	leastLacking  = 10          // objects; a few may change between a look and an audit
	searchTime    = time.Minute // that an alarm waits for its time to be checked

	firstAudit = 10 * time.Minute // after the start
	auditEvery = time.Hour
)

// spots are the chunks of a bucket that are read from the nodes. They are of the objects with the lowest secret hashes, so they
// seldom change. Half of them are of settled objects, so that new junk cannot displace them. After a failed read, the same
// objects are read again for as long as they exist, since junk can settle before the failure becomes an alarm.
type spots struct {
	seed    maphash.Seed
	chosen  [2][]spot
	checked []table.Chunk
	doubted []uint64 // the ranks of a read that has failed
	again   []spot   // those of them that still exist
}

type spot struct {
	name  string
	rank  uint64
	chunk table.Chunk
}

// clear comes before all objects are offered.
func (s *spots) clear() {
	s.chosen = [2][]spot{}
	s.again = nil
}

func (s *spots) offer(it item, settled bool) {
	if s.seed == (maphash.Seed{}) {
		s.seed = maphash.MakeSeed()
	}
	rank, list := maphash.Comparable(s.seed, it.Content), &s.chosen[0]
	if settled {
		list = &s.chosen[1]
	}
	isOutranked := len(*list) == spotsInBucket && rank > (*list)[spotsInBucket-1].rank
	if isOutranked && len(s.doubted) == 0 {
		return
	}
	*list = slices.DeleteFunc(*list, func(other spot) bool { return other.rank == rank })
	if len(it.chunks) == 0 {
		return
	}
	offered := spot{it.Name, rank, it.chunks[rank%uint64(len(it.chunks))]}
	if slices.Contains(s.doubted, rank) {
		s.again = append(s.again, offered)
	}
	at, _ := slices.BinarySearchFunc(*list, rank, func(other spot, rank uint64) int { return cmp.Compare(other.rank, rank) })
	if at < spotsInBucket {
		*list = slices.Insert((*list)[:min(len(*list), spotsInBucket-1)], at, offered)
	}
}

// has reports whether a chunk of an object is chosen.
func (s *spots) has(name string) bool {
	isOfName := func(one spot) bool { return one.name == name }
	return slices.ContainsFunc(s.chosen[0], isOfName) || slices.ContainsFunc(s.chosen[1], isOfName)
}

// read reads those chunks that were not read before. After an error, all objects must be offered anew.
func (s *spots) read(ctx context.Context, r table.Reader) error {
	if err := s.readFresh(ctx, r, s.again); err != nil {
		return err
	}
	s.doubted, s.again = nil, nil
	chosen := slices.Concat(s.chosen[:]...)
	err := s.readFresh(ctx, r, chosen)
	if err != nil {
		for _, one := range chosen {
			s.doubted = append(s.doubted, one.rank)
		}
	}
	return err
}

func (s *spots) readFresh(ctx context.Context, r table.Reader, some []spot) error {
	var all, fresh []table.Chunk
	for _, one := range some {
		if all = append(all, one.chunk); !slices.Contains(s.checked, one.chunk) {
			fresh = append(fresh, one.chunk)
		}
	}
	if len(fresh) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(table.WithCaching(ctx, table.Uncached), time.Minute)
	defer cancel()
	err := r.Read(ctx, fresh, func(int, []byte) error { return nil })
	if err == nil {
		s.checked = all
	}
	return err
}

// states has a sample of each of some buckets.
type states map[string]loss.Contents

// seenAt returns what the buckets had at a time, as far as the trustee remembers it.
func (t *Trustee) seenAt(ms int64) states {
	all := states{}
	for name, b := range t.buckets {
		if !isLog(name) { // it has no sample
			all[name] = b.Tracker.ContentsAt(ms)
		}
	}
	return all
}

// shortfall is what the vault's table at some time lacks of the trustee's samples.
type shortfall struct {
	gone   int64
	halved bool      // a bucket lacks more than half
	last   time.Time // of that table's latest transaction
}

// compare loads the table from the vault, as a new gateway would, as it was just before a whole second.
func (t *Trustee) compare(ctx context.Context, s *tablestore.Store, second time.Time, want states) (f shortfall, err error) {
	past, err := s.At(ctx, second.Add(-time.Millisecond), table.Selection{})
	if err != nil {
		return f, err
	}
	defer past.Close()
	f.last = past.Time
	for _, name := range slices.Sorted(maps.Keys(want)) {
		lacking, places := want[name].Set(), spots{}
		err := items{past, name, true, nil, func(it item) {
			places.offer(it, lacking[it.Content])
			delete(lacking, it.Content)
		}}.all(ctx)
		if err = cmp.Or(err, places.read(ctx, past)); err != nil {
			return f, err
		}
		f.gone += int64(len(lacking))
		f.halved = f.halved || len(lacking) >= leastLacking && 2*len(lacking) > len(want[name])
	}
	return f, nil
}

// goBack returns the whole second before which the vault has most of some samples. That is earlier than their own
// time if the writer has dated its transactions back. The store may be nil.
func (t *Trustee) goBack(ctx context.Context, s *tablestore.Store, from time.Time, want states, deadline time.Time) time.Time {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	best, least := from.Truncate(time.Second), int64(math.MaxInt64)
	for second, step := best, time.Second; s != nil && least > 0 && step < loss.Old && ctx.Err() == nil; step *= 2 {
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
	if _, until := s.Followed(); until > 0 && len(t.buckets) > 0 && len(t.changes) == 0 && !began.Before(t.nextAudit) {
		ctx, cancel := context.WithTimeout(ctx, 2*t.patience)
		defer cancel()
		want := t.seenAt(until)
		maps.DeleteFunc(want, func(name string, _ loss.Contents) bool { return slices.Contains(t.book.Always, name) })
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
