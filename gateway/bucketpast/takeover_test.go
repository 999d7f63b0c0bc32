//go:build slow

package bucketpast

import (
	"errors"
	"testing"
	"time"

	"holdfast/bucket/changes"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
)

// takeOverJunk returns the last good time. The first writer has held the start of the month, and the good state.
func (w *world) takeOverJunk() time.Time {
	w.nextMonth(5 * day)
	w.put("invoice", "paid")
	w.upkeep()
	w.heldStates(2)
	w.skip(time.Hour)
	good := w.moment()
	w.skip(time.Hour)
	w.put("junk", "junk")
	w.stop()
	w.Client = w.memory.Client(2)
	w.startWith(tablestore.Config{Dir: w.t.TempDir(), Owner: w.memory.Owner})
	w.Takeover = bucketvault.Takeover{IsAsked: true}
	w.upkeep()
	w.heldStates(2)
	return good
}

func (w *world) holds(s tablestore.State, want string) {
	w.t.Helper()
	past, err := w.store.StateOf(w.t.Context(), s.Entry)
	w.check(err)
	defer past.Close()
	w.shows(past, want)
}

func TestTheFirstHoldAfterATakeoverFollowsTheRewind(t *testing.T) {
	withLongPast(t, func(t *testing.T, w *world) {
		good := w.takeOverJunk()
		w.stop()
		w.start() // without the words
		w.upkeep()
		w.rewind(Rewinding{Bucket: shop, To: good, DryRun: true})
		w.upkeep()
		w.heldStates(2)
		if p := w.rewind(Rewinding{Bucket: shop, To: good}); len(p.Held) > 0 {
			t.Errorf("the good state is named: %+v", p.Held)
		}
		w.upkeep()
		w.holds(w.heldStates(3)[2], "invoice=paid")
	})
}

func TestWithoutARewindTheHoldComesAfterADayAndIsNamed(t *testing.T) {
	withLongPast(t, func(t *testing.T, w *world) {
		good := w.takeOverJunk()
		w.skip(day)
		w.upkeep()
		junk := w.heldStates(3)[2]
		w.holds(junk, "invoice=paid junk=junk")
		later := w.moment()
		w.put("draft", "late")
		if p := w.rewind(Rewinding{Bucket: shop, To: later}); len(p.Held) > 0 {
			t.Errorf("a state without the removed object is named: %+v", p.Held)
		}
		for _, r := range []Rewinding{
			{Bucket: shop, Undo: &changes.Choice{Since: good, Until: w.Now()}, DryRun: true},
			{Bucket: shop, To: good},
		} {
			p, err := w.Rewind(t.Context(), r)
			if err != nil || len(p.Held) != 1 || p.Held[0].ID != junk.Entry.Hex() {
				t.Errorf("%+v names %+v, %v", r, p.Held, err)
			}
		}
	})
}

func TestALogIsNeverRewound(t *testing.T) {
	withLongPast(t, func(t *testing.T, w *world) {
		if _, err := w.Rewind(t.Context(), Rewinding{Bucket: "holdfast-log-orders", To: w.moment()}); !errors.Is(err, ErrLog) {
			t.Error(err)
		}
	})
}
