package bucketcopy

import (
	"context"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/roots"
)

// mostNamed limits the locked versions that are named for each bucket.
const mostNamed = 20

// Contents is what a Source has, without the buckets that are skipped.
type Contents struct {
	Buckets []bucket.Summary
	Locks   []Locks // for each bucket that has any
	Roots   int64
	Used    map[string]bool // the names in the Choice that mean something in the Source
}

// Locks is the locked versions of one bucket.
type Locks struct {
	Bucket string
	// These count the versions whose locks are carried. A legal hold may stand beside a retention.
	Versions, Bytes               int64
	Compliance, Governance, Legal int64
	OnlyHeld                      int64     // that the bucket lacks, or has with a weaker lock
	Until, ComplianceUntil        time.Time // the latest dates
	First                         []Locked  // some of them

	Left int64 // versions whose locks stay behind
}

// Locked is one locked version.
type Locked struct {
	Key     string
	Version bucket.VersionID
	Size    int64
	bucket.Lock
}

// Survey counts what a copy would carry. It reads rows, and no content.
func Survey(ctx context.Context, from *Source, choice Choice) (c Contents, err error) {
	c.Used = map[string]bool{}
	if c.Buckets, err = bucket.Summaries(ctx, from); err != nil {
		return c, err
	}
	c.Buckets = slices.DeleteFunc(c.Buckets, func(b bucket.Summary) bool {
		skipped := slices.Contains(choice.Skip, b.Name)
		c.Used[b.Name] = skipped
		return skipped
	})
	if !slices.Contains(choice.Skip, roots.Bucket) {
		all, err := roots.List(ctx, from)
		if c.Roots = int64(len(all)); err != nil {
			return c, err
		}
	}
	for v, err := range from.lockedVersions(ctx) {
		if err != nil {
			return c, err
		}
		c.addLocked(v.Object, onlyHeld(v), choice, from.Now)
	}
	return c, nil
}

func (c *Contents) addLocked(o *bucket.Object, onlyHeld bool, choice Choice, now time.Time) {
	for _, name := range slices.Concat(choice.Leave, choice.Skip) {
		c.Used[name] = c.Used[name] || name == o.Bucket || Covers(name, o) && slices.Contains(choice.Leave, name)
	}
	i := slices.IndexFunc(c.Locks, func(l Locks) bool { return l.Bucket == o.Bucket })
	if i < 0 {
		i, c.Locks = len(c.Locks), append(c.Locks, Locks{Bucket: o.Bucket})
	}
	if choice.Leaves(o) {
		c.Locks[i].Left++
	} else {
		c.Locks[i].add(o, onlyHeld, now)
	}
}

func (l *Locks) add(o *bucket.Object, onlyHeld bool, now time.Time) {
	later := func(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }
	l.Versions, l.Bytes = l.Versions+1, l.Bytes+o.Size
	switch {
	case !o.Lock.Retains(now):
	case o.Lock.Mode == bucket.Compliance:
		l.Compliance, l.Until, l.ComplianceUntil = l.Compliance+1, later(l.Until, o.Lock.Until), later(l.ComplianceUntil, o.Lock.Until)
	default:
		l.Governance, l.Until = l.Governance+1, later(l.Until, o.Lock.Until)
	}
	if o.Lock.Hold == bucket.HoldOn {
		l.Legal++
	}
	if onlyHeld {
		l.OnlyHeld++
	}
	if len(l.First) < mostNamed {
		l.First = append(l.First, Locked{o.Key, o.Version(), o.Size, o.Lock})
	}
}

// Weakened reports whether a vault whose strict holds reach so far would keep a compliance lock for less long at a
// time than the source, whose limit is was.
func (l Locks) Weakened(now time.Time, was, limit time.Duration) bool {
	return limit < was && l.ComplianceUntil.After(now.Add(limit))
}
