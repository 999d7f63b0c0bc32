//go:build slow

package bucketpast

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/locked"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/dev/effort"
	"holdfast/snapshot"
	"holdfast/vault/buckets/buckettree"
)

// The tests of package locked are here, since only a Keeper makes holds.

func lockedBucket() bucket.Settings {
	return bucket.Settings{Versioning: bucket.Versioned, Locking: true}
}

func (w *world) lockedSet() *locked.Set {
	w.t.Helper()
	set, err := locked.Open(w.t.Context(), locked.Config{Commits: w, Present: w.store, Now: w.Now(), Dir: w.t.TempDir()})
	w.check(err)
	w.check(set.Doubt)
	return set
}

// found is a locked version as a Set shows it.
type found struct {
	content string
	lock    bucket.Lock
	state   locked.State
}

// findLocked returns the locked versions by key and ID.
func (w *world) findLocked() map[string]found {
	w.t.Helper()
	set, all := w.lockedSet(), map[string]found{}
	defer set.Close()
	for v, err := range set.Versions(w.t.Context(), "") {
		w.check(err)
		chunks, err := v.Content()
		w.check(err)
		var content strings.Builder
		w.check(set.Read(w.t.Context(), chunks, func(_ int, plain []byte) error { content.Write(plain); return nil }))
		all[v.Key+"@"+string(v.Version())] = found{content.String(), v.Lock, v.State}
	}
	return all
}

func (w *world) putBack(chosen locked.Selection) locked.Outcome {
	w.t.Helper()
	set := w.lockedSet()
	defer set.Close()
	out, err := set.PutBack(w.t.Context(), w.store, chosen)
	w.check(err)
	return out
}

// putLocked returns the key and ID of a new version, and its lock.
func (w *world) putLocked(key, content string, inParts bool) (string, bucket.Lock) {
	w.t.Helper()
	if inParts {
		w.putInParts(key, content)
	} else {
		w.put(key, content)
	}
	lock := bucket.Lock{Mode: bucket.Compliance, Until: time.UnixMilli(w.Now().Add(300 * day).UnixMilli()).UTC()}
	w.lock(key, lock)
	o, err := bucket.Get(w.t.Context(), w.store, shop, key)
	w.check(err)
	return key + "@" + string(o.Version()), lock
}

func (w *world) dropLocked(to time.Time) {
	w.t.Helper()
	_, err := w.Rewind(w.t.Context(), Rewinding{Bucket: shop, To: to, DropLocked: true})
	w.check(err)
}

// outlive lets the commits of all earlier states expire.
func (w *world) outlive() {
	for range 3 {
		w.skip(2 * day)
		w.commit()
		w.upkeep()
	}
}

// No sequence of writes, deletions, rewinds and expiry hides a locked version, and putting back returns them all.
func TestEveryLockedVersionIsFoundAndPutBack(t *testing.T) {
	effort.Slow(t)
	for seed := range uint64(6) {
		inWorld(t, lockedBucket(), func(t *testing.T, w *world) {
			random, want, earlier := rand.New(rand.NewPCG(seed, 1)), map[string]found{}, w.moment()
			for step := range 14 {
				key := []string{"a", "a/b", "a-b"}[random.IntN(3)]
				switch random.IntN(8) {
				case 0, 1, 2:
					id, lock := w.putLocked(key, fmt.Sprint("content ", step), step%2 == 0)
					want[id] = found{content: fmt.Sprint("content ", step), lock: lock}
				case 3:
					w.put(key, "junk")
				case 4:
					w.remove(key)
				case 5:
					w.dropLocked(earlier)
				case 6:
					w.outlive()
					earlier = w.moment()
				case 7:
					w.putBack(locked.Selection{Bucket: shop, Prefix: key})
				}
				w.wantLocked(seed, want, true)
			}
			w.putBack(locked.Selection{Bucket: shop})
			w.wantLocked(seed, want, false)
			if again := w.putBack(locked.Selection{Bucket: shop}); !again.Empty() {
				t.Errorf("seed %d: a second run has changed %+v", seed, again)
			}
		})
	}
}

func (w *world) wantLocked(seed uint64, want map[string]found, mayBeDropped bool) {
	w.t.Helper()
	got := w.findLocked()
	same := func(g, w found) bool {
		return g.content == w.content && g.lock.Until.Equal(w.lock.Until) &&
			(mayBeDropped || g.state == locked.Current || g.state == locked.Hidden)
	}
	if !maps.EqualFunc(got, want, same) {
		w.t.Fatalf("seed %d: found %v, want %v", seed, got, want)
	}
}

func TestPutBackUndoesMarkersAndRewinds(t *testing.T) {
	inWorld(t, lockedBucket(), func(t *testing.T, w *world) {
		w.put("weakened", "1")
		before := w.moment()
		w.lock("weakened", bucket.Lock{Hold: bucket.HoldOn})
		w.putLocked("dropped", "2", true)
		w.dropLocked(before)
		w.putLocked("covered", "3", false)
		w.remove("covered", "covered")
		w.putLocked("replaced", "4", false)
		w.put("replaced", "new")
		w.outlive()
		w.shows(w.store, "replaced=new weakened=1")
		want := locked.Outcome{Chosen: 4, Returned: 1, Bytes: 1, Relocked: 1, Uncovered: 1}
		if got := w.putBack(locked.Selection{Bucket: shop}); got != want {
			t.Errorf("put back %+v, want %+v", got, want)
		}
		w.shows(w.store, "covered=3 dropped=2 replaced=new weakened=1")
	})
}

// The bucket is gone, and its keys are made to collide with the names of versions.
func TestATreeHasTheVersionsOfARemovedBucket(t *testing.T) {
	inWorld(t, lockedBucket(), func(t *testing.T, w *world) {
		w.check(w.store.Update(t.Context(), func(tx table.Tx) error { tx.Delete(append(bucket.Prefix(shop), 1)); return nil }))
		before := w.moment()
		w.check(w.store.Update(t.Context(), func(tx table.Tx) error { _, err := bucket.Create(tx, shop, lockedBucket()); return err }))
		first, _ := w.putLocked("a", "1", false)
		name := strings.Replace(first, "@", "%", 1)
		second, _ := w.putLocked(name+"/b", "2", true)
		w.dropLocked(before)
		set := w.lockedSet()
		defer set.Close()
		tree, err := buckettree.BuildWith(t.Context(), set, shop, t.TempDir(), buckettree.LockedVersions)
		w.check(err)
		defer tree.Close()
		_, id, _ := strings.Cut(second, "@")
		for path, want := range map[string]string{name: "1", strings.Replace(name, "%", "%25", 1) + "%folder/b%" + id: "2"} {
			var got strings.Builder
			if err := snapshot.Dump(t.Context(), tree, tree.Root, "/%versions/"+path, &got); err != nil || got.String() != want {
				t.Errorf("%s has %q: %v", path, &got, err)
			}
		}
		w.putBack(locked.Selection{Bucket: shop})
		w.shows(w.store, "a=1 "+name+"/b=2")
	})
}

// A stolen device gives a held version other content, in the table and in a hold of its own.
func TestALaterHoldReplacesNoVersion(t *testing.T) {
	inWorld(t, lockedBucket(), func(t *testing.T, w *world) {
		w.putLocked("a", "true", false)
		w.put("b", "junk")
		w.upkeep()
		junk, err := bucket.Get(t.Context(), w.store, shop, "b")
		w.check(err)
		var rows []table.Row
		for h, err := range bucket.Locked(tablestore.Paged(t.Context(), w.store), w.Now()) {
			w.check(err)
			h.Row.Chunks, rows = junk.Chunks, append(rows, h.Settings)
			rows = append(rows, h.Row)
		}
		w.check(w.store.Update(t.Context(), func(tx table.Tx) error { tx.Put(rows[1]); return nil }))
		_, err = w.store.Keep(t.Context(), [][]table.Row{rows})
		w.check(err)
		set := w.lockedSet()
		defer set.Close()
		var got []string
		for v, err := range set.Versions(t.Context(), shop) {
			w.check(err)
			w.check(set.Read(t.Context(), v.Chunks, func(_ int, plain []byte) error {
				got = append(got, fmt.Sprint(v.State, " ", string(plain)))
				return nil
			}))
		}
		if want := []string{"dropped true", "current junk"}; !slices.Equal(got, want) {
			t.Errorf("found %q, want %q", got, want)
		}
	})
}
