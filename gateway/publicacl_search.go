package gateway

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/gateway/s3"
)

// The pace of a Search. The gateway takes one step a second.
//
// SPEC: It then rests for five seconds, and for one more per 300 objects, but for at most a day.
const (
	pageObjects = 500 // are read in one view
	leastCost   = 20  // of a page, in objects
	stepObjects = 20_000
	leastRest   = 5
	restPer     = 300
	mostRest    = 24 * 60 * 60

	mostBuckets  = 500 // that are named at a time, so that they fit the gateway's report
	mostSuspects = 256 // that wait for the next step; a pass finds the others
)

// aclSearch passes over all buckets again and again, and looks at suspicious uploads at once.
// Only Observe is safe for concurrent use.
type aclSearch struct {
	suspects chan suspect
	found    map[string]bool

	pass []cursor // the buckets that this pass has not decided, in turn
	cost int      // of this pass so far, in objects
	rest int      // steps until the next pass
}

type suspect struct{ bucket, key string }

// cursor is where a pass goes on in a bucket.
type cursor struct {
	bucket string
	after  string
}

// newACLSearch returns a Search whose first step begins a pass.
func newACLSearch() *aclSearch {
	return &aclSearch{suspects: make(chan suspect, mostSuspects), found: map[string]bool{}}
}

// Assume counts buckets as found until a step shows otherwise.
func (s *aclSearch) Assume(buckets []string) {
	for _, name := range buckets {
		s.found[name] = true
	}
}

// Found returns the buckets with such objects, sorted.
func (s *aclSearch) Found() []string { return slices.Sorted(maps.Keys(s.found)) }

// Observe takes in a request that has ended. It never waits.
func (s *aclSearch) Observe(r s3.Record) {
	mayOpen := r.PublicACL || r.Operation == "CompleteMultipartUpload" // its ACL came with an earlier request
	if !mayOpen || r.Code != "" || r.Key == "" {
		return
	}
	select {
	case s.suspects <- suspect{r.Bucket, r.Key}:
	default:
	}
}

// Step does a limited amount of work, however large the buckets are. It returns the found buckets that have been
// closed or deleted since. What it cannot read keeps its state, and does not hold up the other buckets.
func (s *aclSearch) Step(ctx context.Context, r table.Reader) (closed []string, failed error) {
	for _, name := range s.Found() {
		isOpen, err := inOpenBucket(ctx, r, name, func(*bucket.Bucket, s3.ACLReach) (bool, error) { return true, nil })
		if err == nil && !isOpen {
			delete(s.found, name)
			closed = append(closed, name)
		}
		failed = errors.Join(failed, err)
	}
	for range len(s.suspects) {
		failed = errors.Join(failed, s.examine(ctx, r, <-s.suspects))
	}
	return closed, errors.Join(failed, s.advance(ctx, r))
}

func (s *aclSearch) examine(ctx context.Context, r table.Reader, one suspect) error {
	isPublic, err := inOpenBucket(ctx, r, one.bucket, func(b *bucket.Bucket, reach s3.ACLReach) (bool, error) {
		o, err := b.Object(one.key, "")
		if bucket.Missing(err) {
			return false, nil
		}
		return err == nil && reach.Opens(o), err
	})
	if isPublic {
		s.decide(one.bucket, true)
		// The pass may be beyond that key, and would end by finding nothing.
		s.pass = slices.DeleteFunc(s.pass, func(c cursor) bool { return c.bucket == one.bucket })
	}
	return err
}

func (s *aclSearch) decide(name string, isPublic bool) {
	if !isPublic {
		delete(s.found, name)
	} else if len(s.found) < mostBuckets {
		s.found[name] = true
	}
}

// advance rests, or reads one step's share of a pass.
func (s *aclSearch) advance(ctx context.Context, r table.Reader) (failed error) {
	if s.rest > 0 {
		s.rest--
		return nil
	}
	if len(s.pass) == 0 && s.cost == 0 {
		if err := s.begin(ctx, r); err != nil {
			return err
		}
	}
	for limit := s.cost + stepObjects; len(s.pass) > 0 && s.cost < limit; {
		err := s.readPage(ctx, r)
		if errors.Is(err, table.ErrUnavailable) || ctx.Err() != nil {
			return err
		}
		failed = errors.Join(failed, err)
	}
	if len(s.pass) == 0 {
		s.cost, s.rest = 0, min(leastRest+s.cost/restPer, mostRest)
	}
	return failed
}

func (s *aclSearch) begin(ctx context.Context, r table.Reader) error {
	return r.View(ctx, func(v table.View) error {
		var pass []cursor
		for b, err := range bucket.All(v, "") {
			if err != nil {
				return fmt.Errorf("list the buckets: %w", err)
			}
			if !bucket.Internal(b.Name) {
				pass = append(pass, cursor{bucket: b.Name})
			}
		}
		s.pass = pass
		return nil
	})
}

// readPage goes on in the bucket whose turn it is. That stays its turn while the table is unavailable.
func (s *aclSearch) readPage(ctx context.Context, r table.Reader) error {
	at := s.pass[0]
	var page bucket.Page[*bucket.Object]
	isPublic, err := inOpenBucket(ctx, r, at.bucket, func(b *bucket.Bucket, reach s3.ACLReach) (_ bool, err error) {
		if reach.Lists() {
			return true, nil
		}
		page, err = b.List(bucket.Query{After: at.after, Max: pageObjects})
		return slices.ContainsFunc(page.Items, reach.Opens), err
	})
	if errors.Is(err, table.ErrUnavailable) {
		return err
	}
	s.pass, s.cost = s.pass[1:], s.cost+max(len(page.Items), leastCost)
	switch {
	case err != nil:
	case page.Truncated && !isPublic:
		s.pass = append(s.pass, cursor{at.bucket, page.Next.After})
	default:
		s.decide(at.bucket, isPublic)
	}
	return err
}

// inOpenBucket returns what ask says of a bucket. It is false if the bucket has gone, or ACLs can open nothing in it.
func inOpenBucket(ctx context.Context, r table.Reader, name string, ask func(*bucket.Bucket, s3.ACLReach) (bool, error)) (answer bool, _ error) {
	err := bucket.View(ctx, r, name, func(b *bucket.Bucket) error {
		reach, err := s3.ReachOfACLs(b)
		if err == nil && !reach.IsEmpty() {
			answer, err = ask(b, reach)
		}
		return err
	})
	if err != nil && !errors.Is(err, bucket.ErrNoBucket) {
		return false, fmt.Errorf("read bucket %s: %w", name, err)
	}
	return answer, nil
}
