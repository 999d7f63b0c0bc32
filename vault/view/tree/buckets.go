package tree

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// BucketsPath is the folder of the buckets, in a vault that has some.
const BucketsPath = "/buckets"

// bucketsIdle is for how long the buckets must not have been read before a Refresh lets them be opened anew. Until then
// they keep their state, so a copy is of one moment.
const bucketsIdle = time.Minute

var errRenewed = errors.New("the buckets were read anew since; open the folder again")

// Buckets is one state of a vault's buckets. It is safe for concurrent use.
type Buckets interface {
	// All returns a snapshot that stands in for each bucket.
	All() []catalog.Snapshot
	Source(bucket string) snapshot.Source
	Close()
}

// buckets opens the buckets when their folder is entered.
type buckets struct {
	loads *cache[Buckets]

	mu         sync.Mutex
	open       func(context.Context) (Buckets, error)
	generation uint64
	opened     bool      // in this generation
	kept       []Buckets // the last two, so that open files outlast a renewal
	expired    bool      // the next renewal does not wait until they are idle
	users      int
	used       time.Time
}

// renew takes a new way to the buckets, and has them opened anew if they are idle.
func (b *buckets) renew(open func(context.Context) (Buckets, error)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	idle := b.opened && b.users == 0 && time.Since(b.used) >= bucketsIdle
	if b.open = open; !idle && !b.expired {
		return
	}
	b.generation++
	b.opened, b.expired = false, false
	if b.users == 0 {
		b.closeFirst(max(0, len(b.kept)-1))
	}
}

// ExpireBuckets lets the next Refresh show a new state of the buckets, although they were read a moment ago.
func (t *Tree) ExpireBuckets() {
	b := &t.sources.buckets
	b.mu.Lock()
	defer b.mu.Unlock()
	b.expired = true
}

// closeFirst closes the oldest states. The lock is held, or nothing else runs.
func (b *buckets) closeFirst(n int) {
	for _, state := range b.kept[:n] {
		state.Close()
	}
	b.kept = slices.Delete(b.kept, 0, n)
}

// with is sources.with for a bucket.
func (b *buckets) with(snap *catalog.Snapshot, f func(Source) error) error {
	b.mu.Lock()
	i := slices.IndexFunc(b.kept, func(state Buckets) bool {
		return slices.ContainsFunc(state.All(), func(s catalog.Snapshot) bool { return s.Link.CID == snap.Link.CID })
	})
	if i < 0 {
		b.mu.Unlock()
		return errRenewed
	}
	src := b.kept[i].Source(snap.Bucket)
	b.users++
	b.mu.Unlock()
	defer func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.users, b.used = b.users-1, time.Now()
	}()
	return f(lent{src})
}

type lent struct{ snapshot.Source }

func (lent) Close() {}

// bucketFolders returns the entries of BucketsPath by name.
func (t *Tree) bucketFolders(ctx context.Context) (map[string]Entry, error) {
	b, k := &t.sources.buckets, key{}
	b.mu.Lock()
	open := b.open
	binary.BigEndian.PutUint64(k.id[:], b.generation)
	b.used = time.Now()
	b.mu.Unlock()
	if open == nil {
		return nil, nil
	}
	state, err := b.loads.get(ctx, k, func(ctx context.Context) (Buckets, error) { return t.openBuckets(ctx, open) })
	if err != nil {
		return nil, err
	}
	folders, all := map[string]Entry{}, state.All()
	for i, s := range all {
		n := &snapshot.Node{Type: snapshot.Dir, Mode: 0o700, MTime: snapshot.TimeOf(s.When()), Tree: s.Info.Root}
		folders[s.Bucket] = Entry{Name: s.Bucket, Node: n, Snapshot: &all[i], Path: "/"}
	}
	return folders, nil
}

func (t *Tree) openBuckets(ctx context.Context, open func(context.Context) (Buckets, error)) (Buckets, error) {
	state, err := open(ctx)
	if err != nil {
		if ctx.Err() == nil {
			t.cfg.Failed(err)
		}
		return nil, err
	}
	if all := state.All(); len(all) > 0 && all[0].Doubt != nil {
		t.cfg.Failed(fmt.Errorf("in the buckets, %w", all[0].Doubt))
	}
	b := &t.sources.buckets
	b.mu.Lock()
	defer b.mu.Unlock()
	b.kept, b.opened, b.used = append(b.kept, state), true, time.Now()
	return state, nil
}

// HasBuckets reports whether the Tree has the folder BucketsPath.
func (t *Tree) HasBuckets() bool { return t.layout.Load().folders[BucketsPath] != nil }
