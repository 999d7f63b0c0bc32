package loss

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/internal/wire"
)

const (
	day = 24 * time.Hour
	kb  = 1 << 10
)

// place is a folder or a bucket with its tracker, which is stored and read again at each look.
type place struct {
	t       *testing.T
	random  *rand.Rand
	bucket  bool
	now     time.Time
	items   map[string]Item
	tracker Tracker
	found   []Sudden
}

func newPlace(t *testing.T, bucket bool, seed uint64) *place {
	return &place{t: t, random: rand.New(rand.NewPCG(seed, 0)), bucket: bucket, now: time.Unix(2e9, 0), items: map[string]Item{}}
}

func (p *place) between(least, most int) int { return least + p.random.IntN(most-least+1) }

// write gives the items from one number up to another new content.
func (p *place) write(pattern string, from, to, size int) {
	for i := from; i < to; i++ {
		it := Item{Name: fmt.Sprintf(pattern, i), Size: int64(size)}
		if binary.BigEndian.PutUint64(it.Content[:], p.random.Uint64()); p.bucket {
			it.Written = p.now.Add(time.Millisecond)
		}
		p.items[it.Name] = it
	}
}

func (p *place) remove(pattern string, from, to int) {
	for i := from; i < to; i++ {
		delete(p.items, fmt.Sprintf(pattern, i))
	}
}

// look lets time pass, and takes a census.
func (p *place) look(after time.Duration) {
	p.now = p.now.Add(after)
	c, window := p.tracker.Count(p.now, p.random), time.Duration(0)
	for _, name := range slices.Sorted(maps.Keys(p.items)) {
		c.Add(p.items[name])
	}
	if p.bucket {
		window = Window
	}
	if s, found := p.tracker.Observe(c, window); found {
		p.found = append(p.found, s)
	}
	var again Tracker
	if err := wire.Decode(wire.MustEncode(p.tracker), &again); err != nil || len(again.States) > 20 {
		p.t.Fatalf("a tracker with %d states: %v", len(p.tracker.States), err)
	}
	p.tracker = again
}

type story struct {
	name   string
	bucket bool
	before func(p *place) // a history without a sudden loss
	loss   func(p *place) // may be nil
	want   Kind
}

// holding returns a history that ends with some hundred items or more, of which a few change from day to day.
func holding(least, most int) func(*place) {
	return func(p *place) {
		n := p.between(least, most)
		p.write("f%d", 0, n, 20*kb)
		p.look(time.Second)
		for range p.between(0, 3) {
			p.write("f%d", 0, p.between(0, n/20), 20*kb)
			p.look(day)
			p.look(day)
		}
	}
}

func (p *place) most() int { return len(p.items) * p.between(60, 100) / 100 }

func losses() []story {
	empty := func(p *place) { clear(p.items) }
	junk := func(p *place) { p.write("f%d", 0, p.most(), 20*kb) }
	rename := func(p *place) { n := p.most(); p.remove("f%d", 0, n); p.write("f%d.locked", 0, n, 21*kb) }
	return []story{
		{"a bucket is emptied", true, holding(1, 300), empty, Emptied},
		{"a bucket is overwritten with junk", true, holding(20, 300), junk, Replaced},
		{"a bucket is exchanged for a ransom note", true, holding(1, 300), func(p *place) { empty(p); p.write("note%d", 0, 1, 300) }, Shrunk},
		{"an old bucket is encrypted under new keys", true, func(p *place) { holding(20, 300)(p); p.look(Settled) }, rename, Replaced},
		{"a bucket is overwritten over many looks", true, holding(100, 200), func(p *place) {
			for i := 0; i < len(p.items); i += 4 {
				p.write("f%d", i, min(i+4, len(p.items)), 20*kb)
				p.look(time.Minute)
			}
		}, Replaced},
		{"junk is uploaded before a week of dumps is deleted", true, func(p *place) {
			for d := range 7 {
				p.look(day)
				p.write("dump%d", d, d+1, 500*kb)
			}
			p.look(time.Second)
			p.write("dump%d.enc", 0, 8, 500*kb)
			p.look(time.Minute)
		}, func(p *place) { p.remove("dump%d", 0, 7) }, Replaced},
		{"all pins are removed", false, func(p *place) { p.write("%d", 0, p.between(1, 30), 1); p.look(day) }, empty, Emptied},
		{"most of a thousand files are encrypted", false, holding(1000, 1000), junk, Replaced},
		{"most of many files are encrypted and renamed", false, holding(1500, 2000), rename, Replaced},
		{"all files are cut to nothing", false, holding(1, 100), func(p *place) { p.write("f%d", 0, len(p.items), 0) }, Shrunk},
		{"a nightly dump shrinks to a tenth", false, nightlyDump, func(p *place) { p.write("dump%d", 0, 1, int(p.items["dump0"].Size/10)) }, Shrunk},
		{"Litestream's bucket is emptied", true, litestream("db/generations/a/snapshots/%d.snapshot.lz4", "db/generations/a/wal/%d.wal.lz4"), empty, Emptied},
		{"one large change does not hide the next", false, func(p *place) {
			holding(1000, 1000)(p)
			p.write("f%d", 0, 490, 20*kb)
			p.look(day)
		}, junk, Replaced},
	}
}

func nightlyDump(p *place) {
	for range p.between(1, 20) {
		p.write("dump%d", 0, 1, p.between(500, 1000)*kb)
		p.look(day)
	}
}

// litestream adds logs that outweigh the database, and deletes them all once it has a new copy of that.
func litestream(copies, logs string) func(*place) {
	return func(p *place) {
		each, pause := p.between(5, 12), time.Duration(p.between(1, 200))*time.Hour
		for round := range 3 {
			p.write(copies, round, round+1, p.between(50, 60)*kb)
			p.look(time.Second)
			p.remove(copies, 0, round)
			p.remove(logs, 0, 10*each*round)
			for i := round * each; i < (round+1)*each; i++ {
				p.look(pause)
				p.write(logs, 10*i, 10*i+10, p.between(1, 100)*kb)
			}
		}
		p.look(time.Second)
	}
}

// restic adds a snapshot, an index and packs each day. A prune leaves a week of them, and one index.
func restic(p *place) {
	p.write("data/base%d", 0, p.between(2, 20), 16<<20)
	every := []int{1, 7, 30}[p.random.IntN(3)]
	for d := range 62 {
		for _, kind := range []string{"snapshots/%d", "index/%d", "data/tree%d", "data/%d", "locks/%d"} {
			p.write(kind, d, d+1, p.between(1, 500)*kb)
		}
		p.look(day)
		if p.remove("locks/%d", d, d+1); d%every == every-1 {
			p.remove("index/%d", 0, d)
			for _, kind := range []string{"snapshots/%d", "data/tree%d", "data/%d"} {
				p.remove(kind, 0, d-6)
			}
		}
		p.look(time.Minute)
	}
}

func routines() []story {
	rotation := func(p *place) {
		keep := p.between(1, 7)
		for d := range 12 {
			p.write("dump%d", d, d+1, p.between(500, 1000)*kb)
			p.look(day)
			p.remove("dump%d", 0, d+1-keep)
			p.look(time.Second)
		}
	}
	return []story{
		{name: "a nightly dump", before: nightlyDump},
		{name: "a nightly dump into a bucket", bucket: true, before: nightlyDump},
		{name: "dated dumps", before: rotation},
		{name: "dated dumps in a bucket", bucket: true, before: rotation},
		{name: "Litestream 0.3", bucket: true, before: litestream("db/generations/a/snapshots/%d.snapshot.lz4", "db/generations/a/wal/%d.wal.lz4")},
		{name: "Litestream 0.5", bucket: true, before: litestream("db/0009/%d.ltx", "db/0001/%d.ltx")},
		{name: "restic's prune", bucket: true, before: restic},
		{name: "lifecycle expiry", bucket: true, before: func(p *place) {
			holding(20, 1200)(p)
			for name, it := range p.items {
				p.tracker.Excuse(it)
				delete(p.items, name)
			}
			p.look(time.Second)
		}},
		{name: "a client tests its connection", bucket: true, before: func(p *place) {
			p.write("probe%d", 0, 1, 10)
			p.look(time.Second)
			clear(p.items)
			p.look(time.Second)
		}},
		{name: "a folder is renamed", before: func(p *place) {
			holding(20, 1200)(p)
			for name, it := range p.items {
				it.Name = "moved/" + it.Name
				p.items[name] = it
			}
			p.look(day)
		}},
		{name: "the databases that are dumped become more", before: func(p *place) {
			for n := 1; n < 30; n++ {
				p.write("dump%d", 0, n, 50*kb)
				p.look(day)
			}
		}},
	}
}

// TestRule tells each story with random sizes and times.
func TestRule(t *testing.T) {
	seed := seeded.Seed(t)
	for _, s := range append(losses(), routines()...) {
		t.Run(s.name, func(t *testing.T) {
			for round := range uint64(8) {
				p := newPlace(t, s.bucket, seed+round)
				if s.before(p); len(p.found) > 0 {
					t.Fatalf("round %d: a false alarm: %+v", round, p.found)
				}
				if s.loss == nil {
					continue
				}
				good := p.now
				s.loss(p)
				if p.look(time.Second); len(p.found) == 0 || p.found[0].Kind() != s.want || !p.found[0].Since.Equal(good) {
					t.Fatalf("round %d: found %+v, want kind %d since %v", round, p.found, s.want, good)
				}
			}
		})
	}
}

func TestWhatWasIntendedTwiceIsUsual(t *testing.T) {
	p := newPlace(t, false, 1)
	for range 6 {
		p.write("table%d", 0, 50, 20*kb)
		before := len(p.found)
		if p.look(day); len(p.found) > before {
			p.tracker.Intended(p.found[before].Change)
		}
	}
	p.write("table%d", 0, 50, kb)
	if p.look(day); len(p.found) != 3 || p.found[2].Kind() != Shrunk {
		t.Errorf("want two alarms for the replacement and one for the shrinkage: %+v", p.found)
	}
}

func TestBringingBackIsNoLossAndMakesNoneUsual(t *testing.T) {
	p := newPlace(t, false, 1)
	p.write("f%d", 0, 50, 20*kb)
	p.look(day)
	good := maps.Clone(p.items)
	for attack := range 4 {
		p.write("f%d", 0, 50, 20*kb)
		p.look(day)
		p.items = maps.Clone(good)
		p.write("f%d", 0, 4*attack, 20*kb) // work goes on before the next backup
		good = maps.Clone(p.items)
		if p.look(day); len(p.found) != attack+1 {
			t.Fatalf("after attack %d: %+v", attack+1, p.found)
		}
		p.tracker.Intended(p.found[attack].Change)
	}
}

func TestAnIdleBucketForgetsOldLosses(t *testing.T) {
	p := newPlace(t, true, 1)
	p.write("f%d", 0, 100, kb)
	p.look(time.Second)
	p.write("f%d", 0, 40, kb)
	p.look(time.Second)
	p.now = p.now.Add(2 * Window)
	p.tracker.Unchanged(p.now, Window)
	p.write("f%d", 40, 60, kb)
	if p.look(time.Second); len(p.found) > 0 {
		t.Errorf("%+v", p.found)
	}
}

func TestTheFirstLookAfterAPauseMayFallIntoALoss(t *testing.T) {
	for first := 1; first < 12; first++ {
		p := newPlace(t, true, 1)
		p.write("f%d", 0, 12, 20*kb)
		p.look(time.Second)
		good := p.now
		p.write("f%d", 0, first, 20*kb)
		p.look(2 * Window)
		p.write("f%d", first, 12, 20*kb)
		if p.look(time.Second); len(p.found) != 1 || !p.found[0].Since.Equal(good) {
			t.Errorf("with %d objects gone at the first look: found %+v, want a loss since %v", first, p.found, good)
		}
	}
}

func TestTheStateBeforeIsTheLastWholeOne(t *testing.T) {
	for name, history := range map[string]func(*place){
		"after a quiet month": func(p *place) {
			p.now = p.now.Add(40 * day)
			p.tracker.Unchanged(p.now, Window)
		},
		"after a prune": func(p *place) {
			p.remove("f%d", 80, 100)
			p.look(time.Second)
			p.write("new%d", 0, 2, 20*kb)
			p.look(10 * time.Hour)
		},
		"with recent objects that go first": func(p *place) {
			p.look(40 * day)
			p.write("f%d", 0, 9, 20*kb)
			p.look(2 * day)
			p.look(2 * day)
		},
	} {
		p := newPlace(t, true, 1)
		p.write("f%d", 0, 100, 20*kb)
		p.look(time.Second)
		history(p)
		good := p.now
		for i := 0; i < 100; i += 5 {
			p.remove("f%d", i, i+5)
			p.look(time.Minute)
		}
		if len(p.found) == 0 || !p.found[0].Since.Equal(good) {
			t.Errorf("%s: found %+v, want a loss since %v", name, p.found, good)
		}
	}
}

func lossOf(bytes int64, at time.Time) Sudden {
	return Sudden{Change{Before: Tally{1, bytes}}, at, at, true}
}

func TestBookKeepsTheOldestAndTheLargest(t *testing.T) {
	var b Book
	if err := b.SetAlways("scratch", true); err != nil {
		t.Fatal(err)
	}
	at := time.Unix(100, 0)
	b.Add("first", lossOf(1, at))
	for i := range mostListed + 10 {
		b.Add(fmt.Sprint("decoy", i), lossOf(2, at))
	}
	b.Add("scratch", lossOf(9000, at))
	b.Add("archive", lossOf(9000, at))
	b.Add("archive", lossOf(4000, at.Add(time.Minute))) // the same deletion goes on
	b.Add("first", lossOf(5000, at.Add(day)))
	kept := func(name string) (all []bool) {
		for _, l := range b.Losses {
			if l.Bucket == name || name == "" && l.Kept {
				all = append(all, l.Kept)
			}
		}
		return all
	}
	if got := fmt.Sprint(len(b.Losses), len(kept("")), kept("first"), kept("archive"), kept("scratch")); got != "1000 5 [true false] [true] []" {
		t.Error(got)
	}
	if b.End(func(l InBucket) bool { return l.Change.Before.Bytes == 1 }); !slices.Equal(kept("first"), []bool{true}) {
		t.Errorf("the later loss is not kept once the first has ended: %v", kept("first"))
	}
}

func TestADumpMayBeDeletedJustBeforeTheNext(t *testing.T) {
	at := time.Unix(100, 0)
	for _, c := range []struct {
		bytes int64
		after time.Duration
		open  int
	}{{9000, time.Minute, 0}, {900, time.Minute, 1}, {9000, Refill, 1}} {
		var b Book
		b.Add("dumps", lossOf(9000, at))
		if b.Refilled("dumps", Tally{1, c.bytes}, at.Add(c.after)); len(b.Losses) != c.open {
			t.Errorf("%+v leaves %+v", c, b.Losses)
		}
	}
}

func FuzzParseBook(f *testing.F) {
	f.Add(Book{[]InBucket{{"shop", Change{Tally{2, 3}, Tally{}, 2}, 999, 1500, true, true, false}}, []Drop{{"shop", 1, 5, false}}, []string{"tmp"}}.Encode())
	f.Fuzz(func(t *testing.T, p []byte) {
		b, err := ParseBook(p)
		if err != nil {
			return
		}
		if again, err := ParseBook(b.Encode()); err != nil || !reflect.DeepEqual(again, b) {
			t.Errorf("%+v became %+v: %v", b, again, err)
		}
	})
}
