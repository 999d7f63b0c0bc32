package loss

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/internal/wire"
)

func TestNoOpenLossHidesALaterOneOrDisplacesALargerOne(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	var b Book
	var largest int64
	for i := range int64(200) {
		size, at := 1+random.Int64N(1<<random.IntN(40)), (i+1)*5000
		largest = max(largest, size)
		b.Enter(fmt.Sprint(random.IntN(3)), Verdict{Sudden: &Sudden{Change: Change{GoneBytes: size}, Since: Mark{Time: at}, Found: at, Written: at}})
		kept := slices.DeleteFunc(slices.Clone(b.Losses), func(l InBucket) bool { return !l.Kept })
		hasLargest := slices.ContainsFunc(kept, func(l InBucket) bool { return l.size() == largest })
		if b.Losses[len(b.Losses)-1].Found != at || !hasLargest || kept[0].Found != 5000 || len(kept) > MostKept {
			t.Fatalf("after loss %d: %+v", i, b.Losses)
		}
	}
}

func TestADumpMayBeDeletedJustBeforeTheNext(t *testing.T) {
	for _, c := range []struct {
		wait time.Duration
		next string
		open int
	}{{time.Minute, "dump-2.sql", 0}, {time.Hour, "dump-2.sql", 1}, {time.Minute, "dump-1.sql.locked", 1}} {
		p := newPlace(t, true, 1)
		p.write("dump-1.sql", 1, 1<<20)
		p.pass(day)
		p.wipe("")
		p.pass(c.wait)
		p.write(c.next, 1, 1<<20)
		p.pass(time.Second)
		if p.book.Refilled("here", &p.tracker); len(p.book.Losses) != c.open {
			t.Errorf("%+v: %+v", c, p.book)
		}
	}
}

func FuzzParseBook(f *testing.F) {
	f.Add(Book{
		Losses: []InBucket{{Bucket: "shop", Change: Change{Before: Tally{2, 3}, Gone: 2}, Since: 999, Found: 1500, Kept: true}},
		Drops:  []Drop{{"shop", 1, 5, false}}, Always: []string{"tmp"}, Lessons: map[string]Lessons{"queue": {{"0002000100000000", day}}},
		News: []News{{Place: "shop", Folders: []string{"12/"}, Count: 1}},
	}.Encode())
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

// Whatever was stored, a look works and its result can be stored again.
func FuzzTracker(f *testing.F) {
	look := func(t *Tracker, name string) []byte {
		l := t.Look(time.Unix(1e9, 0), Policy{Live: true})
		l.Whole()
		l.See(Item{Name: name, Size: 5000})
		l.Finish()
		return wire.MustEncode(t.Clone())
	}
	f.Add(look(&Tracker{}, "a/b"), "c/d")
	f.Fuzz(func(t *testing.T, p []byte, name string) {
		if stored := new(Tracker); wire.Decode(p, stored) == nil {
			if err := wire.Decode(look(stored, name), new(Tracker)); err != nil {
				t.Error(err)
			}
		}
	})
}
