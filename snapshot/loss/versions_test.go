package loss

import (
	"fmt"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
)

// sell gives some databases a new and slightly larger version before each of some looks.
func (p *place) sell(databases, looks int, every time.Duration) {
	for range looks {
		for i := range databases {
			name := fmt.Sprint("till-", i, ".db")
			p.put(name, p.random.Uint64(), max(p.items[name].Size, 50<<20)+4096)
		}
		p.pass(every)
	}
}

func inEachPlace(t *testing.T, story func(*place)) {
	for _, live := range []bool{false, true} {
		t.Run(fmt.Sprint("live=", live), func(t *testing.T) { story(newPlace(t, live, 1)) })
	}
}

func TestBusyDatabasesAreNoLoss(t *testing.T) {
	for _, databases := range []int{1, 3, 9} {
		for _, every := range []time.Duration{time.Minute, time.Hour, day} {
			inEachPlace(t, func(p *place) {
				p.sell(databases, 120, every)
				if p.alarms > 0 || len(p.tracker.in(missing)) > databases*manyItems || len(p.tracker.Marks) > databases*manyItems {
					p.Errorf("%d databases every %s: %d alarms, and %d marks", databases, every, p.alarms, len(p.tracker.Marks))
				}
			})
		}
	}
}

func TestALogThatIsCutOftenIsOneItem(t *testing.T) {
	inEachPlace(t, func(p *place) {
		p.write("pages/*", 30, 1<<20)
		p.write("shop.log", 1, 9000)
		p.age(10)
		for range 30 {
			p.put("shop.log", 0, 0)
			p.pass(time.Hour)
			p.write("shop.log", 1, 9000)
			p.pass(time.Hour)
		}
		p.harm(func() { p.wipe("pages/") })
	})
}

func TestABusyDatabaseCanStillBeLost(t *testing.T) {
	for name, harm := range map[string]func(*place){
		"deleted":               func(p *place) { p.wipe("till-0") },
		"emptied":               func(p *place) { p.put("till-0.db", 0, 0) },
		"cut":                   func(p *place) { p.put("till-0.db", 1, 8<<20) },
		"renamed and encrypted": func(p *place) { p.encrypt(".locked", p.below("")...) },
	} {
		for _, databases := range []int{1, 2} {
			for looks := 1; looks < 25; looks += 3 {
				t.Run(fmt.Sprint(name, ",", databases, ",", looks), func(t *testing.T) {
					inEachPlace(t, func(p *place) {
						p.sell(databases, looks, time.Hour)
						p.harm(func() { harm(p) })
					})
				})
			}
		}
	}
}

func TestABusyDatabaseThatShrinksSlowlyIsLost(t *testing.T) {
	inEachPlace(t, func(p *place) {
		p.sell(1, 150, time.Hour)
		for size := int64(50 << 20); size > 9<<20; size -= size / 20 {
			p.put("till-0.db", p.random.Uint64(), size)
			p.pass(time.Hour)
		}
		if p.alarms == 0 || p.book.Losses[0].Change.Before.Bytes < 50<<20 {
			p.Errorf("%+v", p.book.Losses)
		}
	})
}

// Law: however long a database has grown, rested or wavered, the alarm for a cut in steps names the last state before it.
func TestACutInStepsNamesTheLastWholeDatabase(t *testing.T) {
	for round := range uint64(200) {
		p := newPlace(t, round%2 == 0, seeded.Seed(t)+round)
		size, trend, noise := int64(50<<20), int64(p.between(-1, 1))*4096, p.between(0, 1)*100_000
		write := func(size int64) { p.put("till.db", p.random.Uint64(), size); p.pass(time.Hour) }
		for range p.between(1, 130) {
			size += trend
			write(size + int64(p.between(0, noise)))
		}
		good := SecondBefore(p.tracker.Time)
		for steps := 0; len(p.book.Losses) == 0 && steps < 30; steps++ {
			size = size * int64(p.between(5, 95)) / 100
			write(size)
		}
		if len(p.book.Losses) != 1 || p.book.Losses[0].Since != good {
			t.Fatalf("round %d: the losses are %+v, want one since %d", round, p.book.Losses, good)
		}
	}
}
