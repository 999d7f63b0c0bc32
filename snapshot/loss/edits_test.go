package loss

import (
	"fmt"
	"testing"
)

// Nine overwrites are too few for the alarm. The edits of the next day raise it, and must not move it to the junk.
func TestANameThatIsOverwrittenTwiceCountsOnceForTheStateBefore(t *testing.T) {
	p := newPlace(t, true, 1)
	p.write("page-*", 9, 24_000)
	p.age(30)
	p.harm(
		func() { p.write("page-*", 9, 24_000) },
		func() { p.write("page-*", 3, 24_000) },
	)
}

// A vault that has moved begins with a new tracker, which knows only when each object was last written.
func TestNamesOfTheFirstLookAtABucketFillUpTheCount(t *testing.T) {
	p := newPlace(t, true, 1)
	for week := range 4 {
		p.now = p.now.Add(6 * day)
		p.write(fmt.Sprint("page-", week, "-*"), 3, 24_000)
		p.now = p.now.Add(day)
	}
	p.age(3)
	p.harm(func() { p.encrypt("", p.below("")...) })
}

// sell gives each of twelve databases new content of some size.
func sell(p *place, size int64) {
	p.write("till-*.db", 12, size)
	for _, it := range p.below("") {
		it.Sound = true
		p.items[it.Name] = it
	}
}

func TestBusyDatabasesAreNoLossUntilTheyAreEncryptedOrEmptied(t *testing.T) {
	for name, harm := range map[string]func(*place){
		"encrypted": func(p *place) { p.encrypt("", p.below("")...) },
		"emptied":   func(p *place) { sell(p, 400_000) },
	} {
		t.Run(name, func(t *testing.T) {
			p := newPlace(t, false, 1)
			for range 5 {
				sell(p, 1_000_000)
				p.pass(day)
			}
			p.age(30)
			p.harm(func() { harm(p) })
		})
	}
}
