//go:build slow

package bucketpast

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
)

// crowd writes empty objects, which take room without any content, and remembers them.
type crowd struct {
	*world
	keySize int // of a key that does not compress
	lock    bucket.Lock
	written []bucket.Deletion
}

func (c *crowd) add(n int) error {
	var added []bucket.Deletion
	err := bucket.Update(c.t.Context(), c.store, shop, func(e *bucket.Editor) error {
		for range n {
			o := &bucket.Object{Key: fmt.Sprintf("%x", noise(c.keySize/2)), Attributes: bucket.Attributes{Lock: c.lock}}
			if err := e.Put(o, bucket.Condition{}); err != nil {
				return err
			}
			added = append(added, bucket.Deletion{Key: o.Key})
		}
		return nil
	})
	if err == nil {
		c.written = append(c.written, added...)
	}
	return err
}

var errAllGone = errors.New("nothing is left to delete")

// drop deletes some of the objects in one transaction.
func (c *crowd) drop(n int) error {
	if len(c.written) == 0 {
		return errAllGone
	}
	n = min(n, len(c.written))
	err := c.delete(c.written[:n]...)
	if err == nil {
		c.written = c.written[n:]
	}
	return err
}

func (w *world) delete(all ...bucket.Deletion) error {
	return bucket.Update(w.t.Context(), w.store, shop, func(e *bucket.Editor) (err error) {
		for _, d := range all {
			_, failed := e.Delete(d)
			err = errors.Join(err, failed)
		}
		return err
	})
}

// exhaust repeats a write until the nodes stay full although commits had the time to make room.
func (w *world) exhaust(write func() error) {
	w.t.Helper()
	for refusals := 0; refusals < 3; {
		switch err := write(); {
		case errors.Is(err, errAllGone):
			return
		case errors.Is(err, table.ErrFull):
			refusals++
			time.Sleep(time.Minute)
		default:
			w.check(err)
			refusals = 0
		}
	}
}

func (w *world) fillWithContent() {
	w.exhaust(func() error {
		return bucket.PutMany(w.t.Context(), w.store, shop, []bucket.Item{{Key: "junk", Content: []byte(noise(1 << 20))}})
	})
}

// limit sets a quota, and lets the writer learn of it.
func (w *world) limit(quota int64) {
	for _, n := range w.memory.Nodes {
		n.Limit(quota)
	}
	time.Sleep(2 * journal.Ping)
}

func (w *world) count() (n int) {
	for _, err := range bucket.Objects(w.t.Context(), w.store, shop, "") {
		w.check(err)
		n++
	}
	return n
}

// theft is what the holder of an access key does after the owner has written some objects.
type theft struct {
	settings   bucket.Settings
	objects    int  // of the owner, of about 1 KB each
	emptied    bool // they are deleted first
	content    bool // the quota is filled with content, and then with rows
	keySize    int
	locked     bool
	perRequest int // deletions, at the end
	upkeep     bool
	restart    bool
}

func randomTheft(r *rand.Rand) theft {
	yes := func() bool { return r.IntN(2) == 0 }
	th := theft{objects: 100 << r.IntN(6), emptied: yes(), content: yes(), keySize: 16 << r.IntN(7), perRequest: 1 << r.IntN(8), upkeep: yes(), restart: yes()}
	if yes() {
		th.settings, th.locked = locking, yes()
	}
	return th
}

func (th theft) commit(w *world, owner *crowd) {
	if th.emptied {
		w.exhaust(func() error { return owner.drop(1000) })
		w.commit()
	}
	if th.restart {
		w.stop()
		w.start()
	}
	if th.content {
		w.fillWithContent()
	}
	thief := &crowd{world: w, keySize: th.keySize}
	if th.locked {
		thief.lock = bucket.Lock{Mode: bucket.Compliance, Until: w.Now().Add(300 * day)}
	}
	w.exhaust(func() error { return thief.add(100) })
	w.exhaust(func() error { return thief.drop(th.perRequest) })
	w.exhaust(func() error { return owner.drop(th.perRequest) })
	if th.upkeep {
		if _, err := w.Upkeep(w.t.Context()); !errors.Is(err, table.ErrFull) {
			w.check(err)
		}
	}
}

// Whatever an access key has done with the quota, a rewind has room.
func TestRewindAfterAThiefHasFilledTheQuota(t *testing.T) {
	effort.Slow(t)
	r := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for name, th := range map[string]theft{
		"old rows above the least reserve": {objects: 4000, emptied: true, restart: true, content: true, keySize: 1000, perRequest: 100},
		"single deletions":                 {objects: 100, keySize: 16, perRequest: 1},
		"locked junk":                      {settings: locking, objects: 100, keySize: 16, locked: true, perRequest: 1},
		"random":                           randomTheft(r),
	} {
		t.Run(name, func(t *testing.T) {
			t.Logf("%+v", th)
			inWorld(t, th.settings, func(t *testing.T, w *world) {
				w.limit(16<<20 + int64(th.objects)*8<<10)
				w.put("a", "precious")
				owner := &crowd{world: w, keySize: 1000}
				for some := range slices.Chunk(make([]int, th.objects), 1000) {
					w.check(owner.add(len(some)))
				}
				good := w.moment()
				w.remove("a")
				th.commit(w, owner)

				w.rewind(Rewinding{To: good, DropLocked: true})
				w.commit()
				if o, err := bucket.Get(t.Context(), w.store, shop, "a"); err != nil || o.Size != 8 || w.count() != th.objects+1 {
					t.Errorf("%d objects are back; a is %+v: %v", w.count(), o, err)
				}
			})
		})
	}
}

// Deleting the newest version puts the row of the one before it.
func TestVersionsCanBeDeletedWhenNewRowsAreRefused(t *testing.T) {
	inWorld(t, locking, func(t *testing.T, w *world) {
		w.limit(12 << 20)
		w.put("a", "old")
		w.put("a", "new")
		newest, err := bucket.Get(t.Context(), w.store, shop, "a")
		w.check(err)
		filler := &crowd{world: w, keySize: 1000}
		w.exhaust(func() error { return filler.add(100) })
		w.check(w.delete(bucket.Deletion{Key: "a", Version: newest.Version()}))
		if o, err := bucket.Get(t.Context(), w.store, shop, "a"); err != nil || o.Version() == newest.Version() {
			t.Errorf("a is %+v: %v", o, err)
		}
	})
}

// The rows weigh more than the least reserve, and their deletions take several commits.
func TestAFullBucketCanBeEmptiedInBatches(t *testing.T) {
	effort.Slow(t)
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.limit(48 << 20)
		owner := &crowd{world: w, keySize: 1000}
		w.exhaust(func() error { return owner.add(100) })
		for len(owner.written) > 0 {
			w.check(owner.drop(500))
			w.commit()
			time.Sleep(2 * journal.Ping)
		}
		if n := w.count(); n != 0 {
			t.Errorf("%d objects are left", n)
		}
	})
}

// Other participants have grown, so the vault has no room left but what the nodes keep for them.
func TestABucketAtTheKeptRoomCanBeEmptied(t *testing.T) {
	effort.Slow(t)
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		for i := range 12 {
			w.put(fmt.Sprint(i), noise(512<<10))
		}
		w.commit()
		for _, n := range w.memory.Nodes {
			n.Keep(24 << 20)
		}
		w.limit(1 << 20)
		owner := &crowd{world: w, keySize: 16}
		if err := owner.add(1); !errors.Is(err, table.ErrFull) {
			t.Errorf("a new object: %v", err)
		}
		w.stop()
		w.start()
		w.remove("0", "1", "2", "3", "4", "5", "6", "7", "8")
		w.commit()
		if done := w.upkeep().Compacted; done.Logs != 1 || w.count() != 3 {
			t.Errorf("%d objects are left, and compacted: %+v", w.count(), done)
		}
	})
}

// Copies that find no room would be garbage until they expire.
func TestCompactionLeavesRoomForUploads(t *testing.T) {
	effort.Slow(t)
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		for i := range 40 {
			w.put(fmt.Sprint(i), noise(1<<20))
			if i%10 == 9 {
				w.commit()
			}
		}
		for i := range 40 {
			if i%5 > 1 {
				w.remove(fmt.Sprint(i))
			}
		}
		w.commit()
		w.limit(56 << 20) // the 16 MiB that are alive are more than half of the room
		if done := w.upkeep().Compacted; done.Logs == 0 || done.Logs >= 4 {
			t.Errorf("compacted: %+v", done)
		}
		w.put("more", noise(1<<20))
	})
}
