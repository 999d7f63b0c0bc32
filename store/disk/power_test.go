package disk

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/internal/dev/powercut"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/storetest"
)

var errPower = errors.New("the power is off")

// promise is what a shelf has said about a shard.
type promise int

const (
	nothing promise = iota // an operation was under way when the power failed
	present
	gone
	binned    // in the trash
	somewhere // it was being moved when the power failed: on the shelf or in the trash
)

// said is a promise that holds from a step on.
type said struct {
	from    powercut.Step
	key     store.Key
	promise promise
}

// powerShelf is a shelf on a recording disk, with all that it has promised.
type powerShelf struct {
	*Disk
	t     *testing.T
	power *powercut.Disk

	mu      sync.Mutex
	history []said
}

func powerConfig(dir string) Config {
	return Config{Dir: filepath.Join(dir, "volume"), Capacity: 1 << 30, Volume: testID, FlushEvery: time.Hour}
}

func newPowerShelf(t *testing.T) *powerShelf {
	power := powercut.New(t)
	config := powerConfig(power.Dir)
	if err := Create(config.Dir, testMarker(testID)); err != nil {
		t.Fatal(err)
	}
	power.WantFlushed(t, "the volume's creation")
	power.FlushAll()
	return &powerShelf{Disk: mustOpen(t, config), t: t, power: power}
}

// change takes a shard from one state to another.
func (p *powerShelf) change(s storetest.Segment, index int, from, to promise) {
	ctx, key, begun := p.t.Context(), s.Key(v, index), p.power.Now()
	var err error
	during := somewhere
	switch {
	case to == binned:
		err = p.Discard(ctx, key, store.Reason{Release: storetest.Release("r"), Time: int64(begun)})
	case from == binned && to == gone:
		during, err = nothing, p.Erase(ctx, key)
	case to == gone:
		during, err = nothing, p.Remove(ctx, key)
	case from == binned && index%2 == 0:
		err = p.Recall(ctx, key)
	case from == binned:
		err = s.Put(ctx, p.Disk, v, index)
	default:
		during, err = nothing, s.Put(ctx, p.Disk, v, index)
	}
	if err != nil {
		p.t.Error(err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.history = append(p.history, said{begun + 1, key, during}, said{p.power.Now(), key, to})
}

// changeAll discards a batch of shards, or erases it.
func (p *powerShelf) changeAll(keys []store.Key, to promise) {
	begun := p.power.Now()
	var errs []error
	during := somewhere
	if to == binned {
		errs = p.DiscardAll(p.t.Context(), keys, why)
	} else {
		during = nothing
		errs = p.EraseAll(p.t.Context(), keys)
	}
	if err := errors.Join(errs...); err != nil {
		p.t.Error(err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, key := range keys {
		p.history = append(p.history, said{begun + 1, key, during}, said{p.power.Now(), key, to})
	}
}

// advance erases what the trash has of one index, and then discards what the shelf has, each as one batch.
func (p *powerShelf) advance(segments []storetest.Segment, index int, states []promise) {
	for _, change := range [][2]promise{{binned, gone}, {present, binned}} {
		var keys []store.Key
		for i, s := range segments {
			if states[i] == change[0] {
				keys = append(keys, s.Key(v, index))
				states[i] = change[1]
			}
		}
		p.changeAll(keys, change[1])
	}
}

func (p *powerShelf) promisesAt(step powercut.Step) map[store.Key]promise {
	promises := map[store.Key]promise{}
	for _, s := range p.history {
		if s.from <= step {
			promises[s.key] = s.promise
		}
	}
	return promises
}

// work changes the shards of one index at random, and flushes the database now and then.
func (p *powerShelf) work(segments []storetest.Segment, index int, random *rand.Rand) {
	next := map[promise][]promise{nothing: {present}, gone: {present}, present: {present, gone, binned, binned}, binned: {present, gone}}
	states := make([]promise, len(segments))
	for range 12 {
		if index == 0 && random.IntN(6) == 0 {
			if err := p.flush(); err != nil {
				p.t.Error(err)
			}
		}
		if random.IntN(3) == 0 {
			p.advance(segments, index, states)
		}
		i := random.IntN(len(segments))
		from := states[i]
		states[i] = next[from][random.IntN(len(next[from]))]
		p.change(segments[i], index, from, states[i])
	}
}

// keep checks every promise on a shelf that was opened after the failure, and that
// what was not promised is whole or not there.
func keep(t *testing.T, d *Disk, segments []storetest.Segment, promises map[store.Key]promise) {
	t.Helper()
	for _, s := range segments {
		for w := range s.Rows {
			key := s.Key(v, w)
			p, err := storetest.ReadAll(t.Context(), d, key)
			whole := err == nil && bytes.Equal(p, s.Rows[w])
			absent := errors.Is(err, store.ErrNotFound)
			said, known := promises[key]
			switch {
			case !whole && !absent:
				t.Errorf("%v: %d bytes, %v", key, len(p), err)
			case known && said == present && !whole, known && (said == gone || said == binned) && !absent, !known && whole:
				t.Errorf("%v: promise %d, read %v", key, said, err)
			}
			if in := d.isDiscarded(key); in && whole || said == binned && !in || known && said == gone && in || said == somewhere && !in && !whole {
				t.Errorf("%v: promise %d, in the trash: %v", key, said, in)
			}
		}
	}
}

// Law: whenever the power fails, what was promised is there, what was removed is gone, nothing is half,
// and the books can be put right.
func TestPowerFailures(t *testing.T) {
	p, s := newPowerShelf(t), segment(t, 1000, 1)
	for index, life := range [][]promise{{nothing, present, binned, present, gone}, {nothing, present, binned, present, binned, gone}} {
		for i := 1; i < len(life); i++ {
			p.change(s, index, life[i-1], life[i])
		}
	}
	crash(t, p.Disk)
	p.power.EachCut(t, func(cut powercut.Cut) {
		checkAfter(t, powerConfig(p.power.Dir), []storetest.Segment{s}, p.promisesAt(cut.Step), false)
	}, powercut.Nothing, powercut.Newest)
}

// The same holds in a batch, whose shards may share a folder or not.
func TestPowerFailuresInABatch(t *testing.T) {
	p := newPowerShelf(t)
	segments := []storetest.Segment{segment(t, 1000, 1), segment(t, 1000, 2)}
	var keys []store.Key
	for i, s := range segments {
		for index := range i + 1 {
			p.change(s, index, nothing, present)
			keys = append(keys, s.Key(v, index))
		}
	}
	p.changeAll(keys, binned)
	p.changeAll(keys, gone)
	crash(t, p.Disk)
	p.power.EachCut(t, func(cut powercut.Cut) {
		checkAfter(t, powerConfig(p.power.Dir), segments, p.promisesAt(cut.Step), false)
	}, powercut.Nothing, powercut.Newest)
}

// The same holds among several writers. On a journaling file system, the books are right at once.
func TestPowerFailuresAmongWriters(t *testing.T) {
	segments := []storetest.Segment{segment(t, 1000, 1), segment(t, 60_000, 2), segment(t, 2*600_000, 3)}
	p, seed := newPowerShelf(t), seeded.Seed(t)
	first := p.power.Now()
	var writers sync.WaitGroup
	for index := range 3 {
		writers.Go(func() { p.work(segments, index, rand.New(rand.NewPCG(seed, uint64(index)))) })
	}
	writers.Wait()
	crash(t, p.Disk)
	random, steps := rand.New(rand.NewPCG(seed, 3)), int(p.power.Now()-first)
	for _, keep := range slices.Repeat([]powercut.Keep{powercut.Names, powercut.Some}, 8) {
		cut := powercut.Cut{Step: first + powercut.Step(random.IntN(steps+1)), Keep: keep}
		t.Run(cut.String(), func(t *testing.T) {
			checkAfter(t, powerConfig(p.power.Image(t, cut)), segments, p.promisesAt(cut.Step), keep == powercut.Names)
		})
	}
}

func checkAfter(t *testing.T, config Config, segments []storetest.Segment, promises map[store.Key]promise, journaling bool) {
	d := mustOpen(t, config)
	defer d.Close()
	if n := names(t, d.at.tmp()); len(n) != 0 {
		t.Errorf("left in tmp: %v", n)
	}
	if journaling {
		wantBooks(t, d)
	}
	keep(t, d, segments, promises)
	if err := d.Rebuild(t.Context()); err != nil {
		t.Fatal(err)
	}
	wantBooks(t, d)
	recallAll(t, d, segments)
	if q := names(t, d.at.quarantine()); len(q) != 0 {
		t.Errorf("corrupt after a power failure: %v", q)
	}
}

// recallAll empties the trash onto the shelf, and checks that everything in it was
// whole.
func recallAll(t *testing.T, d *Disk, segments []storetest.Segment) {
	for found, err := range d.Discards(t.Context(), ident.CID{}) {
		if err == nil {
			err = d.Recall(t.Context(), found.Key)
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range segments {
			if s.CID == found.Segment {
				mustRead(t, d, s, found.Key)
			}
		}
	}
	wantBooks(t, d)
}

// A put that finds its shard may be the repetition of one that was killed before it flushed the folder.
func TestARepeatedPutAndARecallAreFlushed(t *testing.T) {
	p, s := newPowerShelf(t), segment(t, 1000, 1)
	p.change(s, 0, nothing, present)
	path := p.at.shard(s.Key(v, 0))
	aside := filepath.Join(p.power.Dir, "aside")
	if err := os.Rename(path, aside); err != nil {
		t.Fatal(err)
	}
	p.power.FlushAll()
	if err := os.Link(aside, path); err != nil {
		t.Fatal(err)
	}
	for _, change := range [][2]promise{{present, present}, {present, binned}, {binned, present}} {
		p.change(s, 0, change[0], change[1])
		written, removed := p.power.Unflushed()
		for _, name := range append(written, removed...) {
			if !strings.HasPrefix(name, "volume/"+tmpName+"/") { // hints for the index
				t.Errorf("the change %v has left %s unflushed", change, name)
			}
		}
	}
}

// A copy that came back after a power cut would outlive the shard's removal.
func TestAPutFlushesTheEndOfItsCopyInTheTrash(t *testing.T) {
	p, s := newPowerShelf(t), segment(t, 1000, 1)
	p.change(s, 1, nothing, present)
	p.change(s, 1, present, binned)
	p.change(s, 1, binned, present)
	p.change(s, 1, present, gone)
	after := mustOpen(t, powerConfig(p.power.Image(t, powercut.Cut{Step: p.power.Now(), Keep: powercut.Nothing})))
	if after.isDiscarded(s.Key(v, 1)) {
		t.Error("the removed shard is in the trash")
	}
}

func TestPowerCutKeepsAFolderThatIsMadeAgain(t *testing.T) {
	p := newPowerShelf(t)
	if err := os.Remove(p.at.trash()); err != nil {
		t.Fatal(err)
	}
	p.power.FlushAll()
	if err := p.restoreFolders(); err != nil {
		t.Fatal(err)
	}
	p.power.WantFlushed(t, "making the trash again")
}

// A put is killed after it has named its shard, and before it has flushed the folder. The next start lists that
// shard, so a power cut must no longer take it away.
func TestAShardFoundAfterACrashSurvivesAPowerCut(t *testing.T) {
	p, s := newPowerShelf(t), segment(t, 1000, 1)
	p.change(s, 0, nothing, present)
	crash(t, p.Disk)
	hints, path := names(t, p.at.tmp()), p.at.shard(s.Key(v, 0))
	if len(hints) != 1 {
		t.Fatalf("the put has left the hints %v", hints)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	p.power.FlushAll()
	if err := os.Link(filepath.Join(p.at.tmp(), filepath.Base(hints[0])), path); err != nil {
		t.Fatal(err)
	}

	crash(t, mustOpen(t, powerConfig(p.power.Dir)))
	after := mustOpen(t, powerConfig(p.power.Image(t, powercut.Cut{Step: p.power.Now(), Keep: powercut.Nothing})))
	mustRead(t, after, s, s.Key(v, 0))
	wantBooks(t, after)
}
