//go:build slow

package bucketvault_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketloss"
	"holdfast/gateway/bucketpast"
	"holdfast/ledger"
	"holdfast/vault"
)

// persist repeats a step that a slow machine may interrupt.
func persist(t *testing.T, what string, step func() error) {
	t.Helper()
	eventually(t, what, func() bool {
		err := step()
		if err != nil {
			t.Logf("%s: %v", what, err)
		}
		return err == nil
	})
}

// largeShards counts the shards of 256 KiB or more at all nodes.
func (w *world) largeShards() (n int) {
	for _, name := range w.net.Names() {
		_ = filepath.WalkDir(filepath.Join(w.net.NodeDir(name), "volume", "shards"), func(_ string, d fs.DirEntry, err error) error {
			if err != nil { // it has just been erased
				return nil
			}
			if info, err := d.Info(); err == nil && info.Size() >= 256<<10 {
				n++
			}
			return nil
		})
	}
	return n
}

func hasObjects(t *testing.T, r table.Reader, want map[string][]byte) {
	t.Helper()
	got := map[string][]byte{}
	persist(t, "reading the bucket", func() error {
		for o, err := range bucket.Objects(t.Context(), r, "shop", "") {
			var content bytes.Buffer
			if err == nil {
				err = bucket.Read(t.Context(), r, o, 0, o.Size, &content)
			}
			if err != nil {
				return err
			}
			got[o.Key] = content.Bytes()
		}
		return nil
	})
	if !maps.EqualFunc(got, want, bytes.Equal) {
		t.Fatalf("the bucket has %q, or other bytes", slices.Sorted(maps.Keys(got)))
	}
}

// emptyBucket deletes every version that can be deleted, and hides the rest.
func emptyBucket(e *bucket.Editor) error {
	p, err := e.Versions(bucket.Query{Max: 1000})
	for i := 0; i < len(p.Items) && err == nil; i++ {
		if _, err = e.Delete(bucket.Deletion{Key: p.Items[i].Key, Version: p.Items[i].Version(), Bypass: true}); errors.Is(err, bucket.ErrLocked) {
			_, err = e.Delete(bucket.Deletion{Key: p.Items[i].Key})
		}
	}
	return err
}

func TestDeletedDataComesBackAndThenLeavesUnlessItIsLocked(t *testing.T) {
	office := newWorld(t, 4, func(c *vault.CreateOptions) { c.StrictHolds, c.Trash = 365*24*time.Hour, time.Second })
	s, ctx := office.join("gateway", ledger.Gateway).run(true, tablestore.Config{}, nil), t.Context()
	k := bucketpast.Of(s.Store)
	objects := map[string][]byte{"photo": make([]byte, 1<<20), "invoice": []byte("must be kept")}
	rand.Read(objects["photo"])
	persist(t, "the uploads", func() error {
		return bucket.PutMany(ctx, s, "shop", []bucket.Item{{Key: "photo", Content: objects["photo"]}, {Key: "invoice", Content: objects["invoice"]}})
	})
	edit := func(change func(*bucket.Editor) error) {
		persist(t, "a change", func() error { return bucket.Update(ctx, s, "shop", change) })
	}
	edit(func(e *bucket.Editor) error {
		o, err := e.Object("invoice", "")
		if err := errors.Join(err, e.Configure(bucket.Settings{Versioning: bucket.Versioned, Locking: true})); err != nil {
			return err
		}
		return e.Amend(o, bucket.Attributes{Lock: bucket.Lock{Mode: bucket.Compliance, Until: e.Now().AddDate(0, 1, 0)}}, false)
	})
	good := office.now().Add(30 * time.Second)
	office.pass(time.Minute)

	edit(emptyBucket)
	hasObjects(t, s, nil)
	persist(t, "the rewind", func() error { _, err := k.Rewind(ctx, bucketpast.Rewinding{Bucket: "shop", To: good}); return err })
	hasObjects(t, s, objects)

	edit(emptyBucket)
	persist(t, "accepting the loss", func() error {
		_, err := s.Losses.Decide(ctx, bucketloss.Decision{Bucket: "shop", Accept: true})
		return err
	})
	persist(t, "a commit", func() error { _, err := s.Commit(ctx); return err })
	upkeep := func() error { _, err := k.Upkeep(ctx); return err }
	persist(t, "the upkeep", upkeep)
	before := office.largeShards()
	if before < 3 {
		t.Fatal("the deleted object has left before its time")
	}
	office.pass(2 * expiryAfter)
	eventually(t, "the shards to leave", func() bool { return upkeep() == nil && office.largeShards() <= before-3 })

	owner := office.gateway(false)
	held := slices.Collect(maps.Keys(must(owner.Holds(ctx))(t)))
	if len(held) == 0 {
		t.Fatal("no commit is held")
	}
	if state, err := office.membersSayTo(ledger.RequestRelease, held[0]); state != ledger.StateRetained {
		t.Fatalf("a request to release the held commit is %q: %v", state, err)
	}
	var past *bucketpast.Past
	persist(t, "reading the hold", func() (err error) {
		past, err = bucketpast.OpenAt(ctx, owner, bucketpast.Wanted{Bucket: "shop"}, good, t.TempDir())
		return err
	})
	defer past.Close()
	if hasObjects(t, past, map[string][]byte{"invoice": objects["invoice"]}); past.OnlyLocked == nil {
		t.Error("the commits of that time are still there")
	}
}
