package dbrestore

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/json"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/snapshot/dblog"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// This file spares status the journal that it has read before. Each break of a log, and each day of a log that has
// ended, would otherwise be read again. No restore uses it.

const (
	cacheContext = "holdfast 2027-01 seconds of databases in the cache v1"
	cacheLimit   = 1 << 20
	// cacheOverlap is read again, since the writer's clock may be behind this machine's.
	cacheOverlap = 15 * time.Minute
)

// listing is what a List has found of one database.
type listing struct {
	Until    time.Time // it has every record that arrived before this
	Bases    []int64   // the times of those that had their logs, in nanoseconds
	Machines []Database
}

// cache has listings by the names of their databases.
type cache struct {
	now            time.Time
	earlier, fresh map[string]listing
}

// ListCached is List for the vault of a replica. It keeps the result in that device's cache, and later reads only what has come since.
func (s *Source) ListCached(ctx context.Context, rep *replica.Replica, now time.Time) ([]Database, error) {
	path := filepath.Join(rep.History.Dir, "seconds-"+rep.Device().String())
	key := rep.CacheKey(cacheContext)
	block, _ := aes.NewCipher(key[:])              // fails only for another length
	aead, _ := cipher.NewGCMWithRandomNonce(block) // fails only for another cipher
	c := &cache{now: now, fresh: map[string]listing{}}
	sealed, _ := local.ReadLimited(path, cacheLimit)
	plain, err := aead.Open(nil, nil, sealed, nil)
	if err != nil || json.Unmarshal(plain, &c.earlier) != nil {
		c.earlier = nil
	}
	s.cached = c
	all, err := s.List(ctx)
	s.cached = nil
	if err == nil && s.Doubt() == nil && len(c.fresh) > 0 {
		plain, _ := json.Marshal(c.fresh)                                       // it has only texts, numbers and times
		_ = atomicfile.WriteOwned(path, aead.Seal(nil, nil, plain, nil), 0o600) // the next call then reads more
	}
	return all, err
}

// list is eachMachine from the oldest base that has its log.
func (c *cache) list(ctx context.Context, a Archive, bases []catalog.Snapshot, oldest int) ([]Database, error) {
	fresh := listing{Until: c.now.Add(-cacheOverlap)}
	for _, base := range bases[oldest:] {
		fresh.Bases = append(fresh.Bases, base.When().UnixNano())
	}
	first := bases[oldest].When()
	earlier, notBefore := c.earlier[a.Database], first
	isTimely := earlier.Until.After(first) && earlier.Until.Before(c.now)
	if isTimely && earlier.leadsTo(fresh.Bases) {
		a.From = earlier.Until
		notBefore = slices.MaxFunc([]time.Time{first, earlier.firstUnknown()}, time.Time.Compare)
	} else {
		earlier = listing{}
	}
	found, err := eachMachine(ctx, a, notBefore, bases)
	fresh.Machines = earlier.join(found, first)
	c.fresh[a.Database] = fresh
	return fresh.Machines, err
}

// leadsTo reports whether only the oldest bases have gone since, and only newer ones have come.
func (l listing) leadsTo(bases []int64) bool {
	i := slices.Index(l.Bases, bases[0])
	return i >= 0 && len(l.Bases)-i <= len(bases) && slices.Equal(l.Bases[i:], bases[:len(l.Bases)-i])
}

// firstUnknown returns the first second that a later record may have. After an outage, that is long before its arrival.
func (l listing) firstUnknown() time.Time {
	if len(l.Machines) == 0 {
		return time.Time{}
	}
	spans := l.Machines[0].Spans
	return slices.MinFunc([]time.Time{l.Until, spans[len(spans)-1].To.Add(time.Second)}, time.Time.Compare)
}

// join adds the earlier seconds from the first base on to those that were found since.
func (l listing) join(found []Database, firstBase time.Time) []Database {
	for _, d := range l.Machines {
		if i := slices.IndexFunc(found, func(newer Database) bool { return newer.Host == d.Host }); i >= 0 {
			found[i].Spans = union(slices.Concat(d.Spans, found[i].Spans), firstBase)
			continue
		}
		d.Spans = union(slices.Clone(d.Spans), firstBase)
		if len(d.Spans) > 0 {
			found = append(found, d)
		}
	}
	return found
}

// union sorts spans, joins those that dblog.Spans would, and cuts off what needs a base before the first.
func union(spans []dblog.Span, firstBase time.Time) (all []dblog.Span) {
	slices.SortFunc(spans, func(a, b dblog.Span) int { return a.From.Compare(b.From) })
	for _, span := range spans {
		if span.From.Before(firstBase.Truncate(time.Second)) {
			span.From = firstBase.Add(untilNamed).Truncate(time.Second)
		}
		last := len(all) - 1
		switch {
		case span.To.Before(span.From):
		case last < 0 || span.From.Sub(all[last].To) > dblog.MaxPause:
			all = append(all, span)
		case span.To.After(all[last].To):
			all[last].To = span.To
		}
	}
	return all
}
