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
