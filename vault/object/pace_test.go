package object

import (
	"testing"
	"time"

	"holdfast/erasure"
)

// One holder that answers late does not set the pace, by ranges or whole: others are
// asked, a few times, and then it is passed over.
func TestSlowHolderDoesNotSetThePace(t *testing.T) {
	const slow, delay = 1, 10 * time.Second
	bubble(t, func(t *testing.T) {
		b := newBed(t, erasure.Code{K: 4, N: 8}, 0)
		w := b.writer()
		data := noise(30<<20, 1)
		c := b.store(w, data)
		b.finish(w)
		b.node(slow).Delay(delay)
		r := b.reader(func(c *ReaderConfig) { c.Hedge = 0 })
		begun, reads := time.Now(), 0
		for rows := c.Rows; len(rows) > 0; rows = rows[rowSize:] {
			r.plan.forget()
			if _, err := load(r, Content{Rows: rows[:rowSize]}); err != nil {
				t.Fatal(err)
			}
			reads++
		}
		asked := b.node(slow).Ranges()
		took := time.Since(begun)
		t.Logf("%d chunks by ranges in %v, the slow holder was asked %d times", reads, took, asked)
		if took > delay/10 || asked == 0 || asked > 4 {
			t.Errorf("%d reads took %v, the slow holder was asked %d times", reads, took, asked)
		}
		begun = time.Now()
		whole := b.reader(func(c *ReaderConfig) { c.Hedge = 0 })
		b.mustLoad(whole, c, data)
		if took := time.Since(begun); took > delay/10 {
			t.Errorf("whole segments took %v", took)
		}
	})
}
