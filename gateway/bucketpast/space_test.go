//go:build slow

package bucketpast

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/erasure"
	"holdfast/gateway/bucketloss"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
)

var emptyings = flag.Int("emptyings", 2, "random vaults that TestAFullVaultCanBeEmptied fills")

// passDays does what a gateway does on each of some days.
func (w *world) passDays(days int) {
	w.t.Helper()
	for range days {
		w.skip(day)
		if _, err := bucket.Expire(w.t.Context(), w.store, w.Now()); !errors.Is(err, table.ErrFull) {
			w.check(err)
		}
		w.commit()
		time.Sleep(2 * journal.Ping)
		w.upkeep()
	}
	time.Sleep(2 * journal.Ping)
}

// stored returns the size of the segments that some commits refer to.
func (w *world) stored(chosen func(memvault.Entry) bool) (size int64) {
	sizes, needed := map[ident.CID]int64{}, map[ident.CID]bool{}
	for _, e := range w.memory.Entries() {
		for _, c := range e.Closed {
			d, err := erasure.ParseDescriptor(c.Descriptor)
			w.check(err)
			sizes[ident.SumDagCBOR(c.Descriptor)] = int64(d.Size)
		}
		for _, s := range e.Segments() {
			if !e.Released && chosen(e) && !needed[s] {
				needed[s], size = true, size+sizes[s]
			}
		}
	}
	return size
}

func isHeld(e memvault.Entry) bool { return !e.HeldUntil.IsZero() }

func anyCommit(memvault.Entry) bool { return true }

// checkContent reads all current objects, and returns their number.
func (w *world) checkContent(r table.Reader) (n int) {
	w.t.Helper()
	for o, err := range bucket.Objects(w.t.Context(), r, shop, "") {
		w.check(err)
		var content bytes.Buffer
		w.check(bucket.Read(w.t.Context(), r, o, 0, o.Size, &content))
		if n++; o.Size > 0 && md5.Sum(content.Bytes()) != o.ETag.MD5 {
			w.t.Fatalf("%s has changed", o.Key)
		}
	}
	return n
}

// emptying is how a vault is filled, and how some of its objects are then deleted.
type emptying struct {
	quota      int64
	objectSize int
	twelfths   int // of the objects are deleted, scattered
	versioned  bool
	lifecycle  bool // deletes them, and no client
	junk       bool // a client takes the room for rows too
	restart    bool
}

func randomEmptying(r *rand.Rand) emptying {
	yes := func() bool { return r.IntN(2) == 0 }
	return emptying{
		quota: int64(20+r.IntN(24)) << 20, objectSize: 4 << 10 << r.IntN(9), twelfths: 3 + r.IntN(10),
		versioned: yes(), lifecycle: yes(), junk: yes(), restart: yes(),
	}
}

// fill writes objects until that is refused, and returns their keys. Those that are to be deleted begin with "old".
func (em emptying) fill(w *world, suffix string) (keys []string) {
	w.exhaust(func() error {
		var items []bucket.Item
		for range max(1, 256<<10/em.objectSize) {
			n, name := len(keys)+len(items), "kept"
			if n*5%12 < em.twelfths {
				name = "old"
			}
			items = append(items, bucket.Item{Key: fmt.Sprint(name, n, suffix), Content: []byte(noise(em.objectSize))})
		}
		err := bucket.PutMany(w.t.Context(), w.store, shop, items)
		for i := 0; err == nil && i < len(items); i++ {
			keys = append(keys, items[i].Key)
		}
		return err
	})
	return keys
}

func (em emptying) delete(w *world, keys []string) {
	if em.lifecycle {
		w.check(bucket.Update(table.MakingRoom(w.t.Context()), w.store, shop, func(e *bucket.Editor) error {
			e.SetDocument(bucket.Lifecycle, []byte(`<LifecycleConfiguration><Rule><Prefix>old</Prefix><Status>Enabled</Status>
				<Expiration><Days>1</Days></Expiration><NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays>
				</NoncurrentVersionExpiration></Rule></LifecycleConfiguration>`))
			return nil
		}))
		w.passDays(4)
		return
	}
	for some := range slices.Chunk(keys, 100) {
		var all []bucket.Deletion
		for _, key := range some {
			o, err := bucket.Get(w.t.Context(), w.store, shop, key)
			w.check(err)
			all = append(all, bucket.Deletion{Key: key, Version: o.Version()})
		}
		w.check(w.delete(all...))
	}
}

func (em emptying) try(t *testing.T, w *world) {
	w.limit(em.quota)
	w.decide(bucketloss.Decision{Bucket: shop, Accept: true, Always: true})
	keys := em.fill(w, "")
	old := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !strings.HasPrefix(key, "old") })
	junk := &crowd{world: w, keySize: 200}
	if em.junk {
		w.exhaust(func() error { return junk.add(20) })
	}
	if em.restart {
		w.stop()
		w.start()
	}
	if w.commit(); w.store.State().Needs > 0 {
		t.Errorf("a vault that has just filled up needs %d bytes more", w.store.State().Needs)
	}
	em.delete(w, old)
	w.passDays(15) // three times the window of expiry, and the days between

	if n := w.checkContent(w.store); n != len(keys)-len(old)+len(junk.written) {
		t.Errorf("%d objects are left of %d, of which %d were deleted", n, len(keys)+len(junk.written), len(old))
	}
	em.twelfths = 0
	deleted, room := len(old)*em.objectSize, len(em.fill(w, "new"))*em.objectSize
	t.Logf("%d KiB stored, %d KiB deleted, room for %d KiB", len(keys)*em.objectSize>>10, deleted>>10, room>>10)
	if em.junk { // it stays, in 4 MiB of each quota that content must leave free
		deleted -= 8 << 20
	}
	if room < deleted/4 {
		t.Error("too little of the room has returned")
	}
}

// However a vault was filled, deleting some of its objects makes room without a larger quota.
func TestAFullVaultCanBeEmptied(t *testing.T) {
	effort.Slow(t)
	r := rand.New(rand.NewPCG(seeded.Seed(t), 1))
	all := []emptying{
		{quota: 24 << 20, objectSize: 64 << 10, twelfths: 4},
		{quota: 24 << 20, objectSize: 8 << 10, twelfths: 9, versioned: true, lifecycle: true, junk: true, restart: true},
	}
	for range *emptyings {
		all = append(all, randomEmptying(r))
	}
	for _, em := range all {
		var settings bucket.Settings
		if em.versioned {
			settings = locking
		}
		t.Run(fmt.Sprintf("%+v", em), func(t *testing.T) { inWorld(t, settings, em.try) })
	}
}

// The quota is lowered, or was filled by a gateway that kept no room for compaction.
func TestAVaultThatIsTooFullSaysWhatItNeeds(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		for i := range 12 {
			w.put(fmt.Sprint(i), noise(512<<10))
		}
		w.remove("0", "3", "6", "9")
		w.commit()
		const quota = 8 << 20
		w.limit(quota)
		before := w.store.Stats()
		if done := w.upkeep().Compacted; done.Logs != 0 || before.Needs == 0 || !strings.Contains(before.Warning, "MiB more at each node") {
			t.Fatalf("compacted %+v, and needs %d: %s", done, before.Needs, before.Warning)
		}
		w.limit(quota + before.Needs)
		if done := w.upkeep().Compacted; done.Logs != 1 {
			t.Errorf("with %d bytes more, compacted %+v", before.Needs, done)
		}
	})
}

// lose makes the logs of a commit unreadable.
func (w *world) lose(e memvault.Entry) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range e.Closed {
		w.lost = append(w.lost, ident.SumDagCBOR(c.Descriptor))
	}
}

func (w *world) ReadRow(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte) error {
	w.mu.Lock()
	lost := slices.Contains(w.lost, segment)
	w.mu.Unlock()
	if lost {
		return errors.New("too few shards are left")
	}
	return w.Client.ReadRow(ctx, segment, row, offset, dst)
}

// The lost log is the emptiest.
func TestALostLogStopsNeitherCompactionNorHolds(t *testing.T) {
	inWorld(t, locking, func(t *testing.T, w *world) {
		add := func(key string, dead int) {
			w.put(key, noise(100<<10))
			w.put("dead", noise(dead))
			w.dropVersion("dead")
			w.commit()
		}
		add("lost", 2<<20)
		entries := w.memory.Entries()
		add("alive", 1<<20)
		w.stop()
		w.start() // without its cache
		w.lose(entries[len(entries)-1])
		if r := w.upkeep(); r.Compacted.Logs != 1 || r.Compacted.Unreadable != 1 {
			t.Errorf("the upkeep has done %+v", r)
		}
		for _, key := range []string{"lost", "alive"} {
			w.lock(key, bucket.Lock{Mode: bucket.Governance, Until: w.Now().Add(30 * day)})
		}
		if r := w.upkeep(); r.Held != 2 {
			t.Errorf("the upkeep has done %+v", r)
		}
	})
}

func (w *world) dropVersion(key string) {
	w.t.Helper()
	o, err := bucket.Get(w.t.Context(), w.store, shop, key)
	w.check(err)
	w.check(w.delete(bucket.Deletion{Key: key, Version: o.Version()}))
}

// Other data is written before the locked versions, between them, and while their holds are made.
func TestAHoldKeepsAboutWhatItLocks(t *testing.T) {
	inWorld(t, locking, func(t *testing.T, w *world) {
		const scratch = "scratch"
		write := func() error {
			return bucket.PutMany(t.Context(), w.store, scratch, []bucket.Item{{Key: "a", Content: []byte(noise(300 << 10))}})
		}
		seven := bucket.Lock{Mode: bucket.Compliance, Until: w.Now().Add(7 * 365 * day)}
		for i := range 3 {
			w.put(fmt.Sprint("other", i), noise(1<<20))
			w.put(fmt.Sprint("invoice", i), noise(1000))
			w.lock(fmt.Sprint("invoice", i), seven)
		}
		w.putInParts("parts", "in one part")
		w.lock("parts", seven)
		written := w.moment()
		stop, ended := make(chan struct{}), make(chan error)
		go func() {
			for {
				select {
				case <-stop:
					ended <- nil
					return
				default:
					if err := write(); err != nil {
						ended <- err
						return
					}
				}
			}
		}()
		r, err := w.Upkeep(t.Context())
		close(stop)
		w.check(errors.Join(err, <-ended))
		first := w.stored(isHeld)
		if r.Held != 4 || first > 12<<10 {
			t.Fatalf("the holds of %d versions keep %d bytes", r.Held, first)
		}

		w.skip(200 * day) // the strict hold is renewed, and copies no content again
		if r := w.upkeep(); r.Held != 4 || w.stored(isHeld) >= 2*first-3000 {
			t.Errorf("after the renewal of %d, the holds keep %d bytes, and before %d", r.Held, w.stored(isHeld), first)
		}
		for i := range 3 {
			w.dropVersion(fmt.Sprint("other", i))
		}
		w.decide(bucketloss.Decision{Bucket: shop, Accept: true})
		w.passDays(6)
		if all := w.stored(anyCommit); all > 1<<20 {
			t.Errorf("the vault still has %d bytes", all)
		}
		past, err := OpenAt(t.Context(), w, Wanted{Bucket: shop}, written, t.TempDir())
		w.check(err)
		defer past.Close()
		for _, r := range []table.Reader{past, w.store} {
			for o, err := range bucket.Objects(t.Context(), r, shop, "") {
				w.check(errors.Join(err, bucket.Read(t.Context(), r, o, 0, o.Size, new(bytes.Buffer))))
			}
		}
		if past.OnlyLocked == nil || w.count() != 4 {
			t.Errorf("%d objects are left; the past was read from holds: %v", w.count(), past.OnlyLocked)
		}
	})
}

func TestLogsOfLockedDataAreNotCopied(t *testing.T) {
	inWorld(t, locking, func(t *testing.T, w *world) {
		w.put("archive", noise(2<<20))
		w.lock("archive", bucket.Lock{Hold: bucket.HoldOn})
		if w.upkeep(); w.stored(isHeld) < 2<<20 || w.stored(anyCommit) > 3<<20 {
			t.Errorf("the hold keeps %d bytes of %d", w.stored(isHeld), w.stored(anyCommit))
		}
	})
}

// Half of each log is locked, and there is no room to copy it all.
func TestLocksTakeNoRoomFromCompaction(t *testing.T) {
	effort.Slow(t)
	inWorld(t, locking, func(t *testing.T, w *world) {
		w.limit(24 << 20)
		w.decide(bucketloss.Decision{Bucket: shop, Accept: true, Always: true})
		keys := emptying{objectSize: 256 << 10}.fill(w, "")
		for i := 0; i < len(keys); i += 2 {
			w.lock(keys[i], bucket.Lock{Hold: bucket.HoldOn})
		}
		if w.passDays(1); w.store.State().Needs > 0 {
			t.Fatalf("after the holds, the vault needs %d bytes more", w.store.State().Needs)
		}
		for i := 1; i < len(keys); i += 2 {
			w.dropVersion(keys[i])
		}
		if w.passDays(6); w.store.State().Needs > 0 || w.checkContent(w.store) != (len(keys)+1)/2 {
			t.Errorf("after compaction, the vault needs %d bytes more", w.store.State().Needs)
		}
	})
}
