package gateway

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/snapshot/dblog"
	"holdfast/vault/buckets/bucketview"
)

// refusalShown is how long a refusal stands although the bucket has room, so that a client's retries are one alarm.
const refusalShown = time.Hour

// Limiting asks for a bucket's quota. A negative Limit removes it.
type Limiting struct {
	Bucket string
	Limit  int64
}

// ShowQuota returns the quota of a bucket, or nil.
func ShowQuota() Task[Limiting, *table.Quota] {
	return Task[Limiting, *table.Quota]{Name: "show-quota", Run: showQuota}
}

// showQuota also finds the quota of a bucket that was deleted, since it stays with the name.
func showQuota(ctx context.Context, s *bucketvault.Store, l Limiting, _ Streams) (*table.Quota, error) {
	v := tablestore.Paged(ctx, s)
	q, err := table.QuotaOf(v, bucket.Prefix(l.Bucket))
	if q == nil && err == nil {
		_, err = bucket.Open(v, l.Bucket)
	}
	return q, err
}

// SetQuota changes the quota of a bucket, and returns it as ShowQuota does.
func SetQuota() Task[Limiting, *table.Quota] {
	run := func(ctx context.Context, s *bucketvault.Store, l Limiting, _ Streams) (*table.Quota, error) {
		if _, err := showQuota(ctx, s, l, Streams{}); err != nil {
			return nil, err
		}
		if err := s.SetQuota(ctx, bucket.Prefix(l.Bucket), l.Limit); err != nil {
			return nil, err
		}
		// A takeover at a named time has the quotas of its starting commit. The store reports a failed commit, and repeats it.
		_, _ = s.Commit(ctx)
		return table.QuotaOf(tablestore.Paged(ctx, s), bucket.Prefix(l.Bucket))
	}
	return Task[Limiting, *table.Quota]{Name: "set-quota", Writes: true, Run: run}
}

// refusals remembers the buckets whose quotas have refused writes. It is safe for concurrent use.
type refusals struct {
	mu      sync.Mutex
	buckets map[string]refusal
}

type refusal struct {
	time  time.Time // of the last one; zero if that was before the gateway's start
	limit int64     // the quota at the first one; negative until the next check
}

func (r *refusals) note(name string, at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.buckets == nil {
		r.buckets = map[string]refusal{}
	}
	last, known := r.buckets[name]
	if !known {
		last.limit = -1
	}
	r.buckets[name] = refusal{at, last.limit}
}

// concerns forgets the refusals that need no person any more, and returns the others.
//
// SPEC: The alarm ends when a tenth of the quota is free, and either the quota was changed or nothing was refused for an hour.
func (r *refusals) concerns(v table.View, now time.Time) (all []concern.Concern, _ error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(r.buckets)) {
		last := r.buckets[name]
		q, err := table.QuotaOf(v, bucket.Prefix(name))
		if err != nil {
			return nil, err
		}
		if q != nil && last.limit < 0 {
			last.limit = q.Limit
			r.buckets[name] = last
		}
		if q == nil || q.Room() > q.Limit/10 && (q.Limit != last.limit || now.Sub(last.time) >= refusalShown) {
			delete(r.buckets, name)
			continue
		}
		all = append(all, atQuota(name, q.Limit))
	}
	return all, nil
}

func atQuota(name string, limit int64) concern.Concern {
	c := concern.Concern{Kind: bucketview.GatewayQuota, Key: name, Severity: concern.Warning}
	if database, isLog := dblog.DatabaseOf(name); isLog {
		c.Subject = fmt.Sprintf("the log of database %s has little or nothing left of its quota of %s, and stops when that is used up", database, prose.FormatSize(limit))
		double := fmt.Sprintf("%dGiB", 2*max(1, limit>>30))
		return c.With(remedy.Stepf("allow more with %v", remedy.Command{"bucket", "quota", name, double}))
	}
	c.Subject = fmt.Sprintf("uploads to bucket %s were refused, because they did not fit its quota of %s", name, prose.FormatSize(limit))
	return c.With(remedy.Stepf("see what takes the space with %v", remedy.Command{"bucket", "du", name}),
		remedy.Stepf("delete until a tenth is free, or allow more with %v", remedy.Command{"bucket", "quota", name, "SIZE"}))
}

// checkQuotas reports the buckets that are at their quotas. A table that cannot be read decides nothing.
func (g *Gateway) checkQuotas(ctx context.Context) {
	if s := g.Store(); s != nil && !s.Defers() {
		if all, err := g.refusals.concerns(tablestore.Paged(ctx, s), g.now()); err == nil {
			g.report(bucketview.GatewayQuota, all...)
		}
	}
}
