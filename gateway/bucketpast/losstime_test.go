//go:build slow

package bucketpast

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/tablestore/memvault"
)

// These tests follow an alarm's advice, and expect none of the thief's writes in the result.

const pageKeys = "abcdefghijkl"

func (w *world) putPages(keys, content string) {
	w.t.Helper()
	for _, key := range strings.Split(keys, "") {
		w.put(key, content+key)
	}
}

func (w *world) settlePages() {
	w.t.Helper()
	w.putPages(pageKeys, "good-")
	w.look()
	w.days(10)
	w.look()
}

func (w *world) rewindsToGoodPages() {
	w.t.Helper()
	losses := w.look().Losses
	if len(losses) == 0 {
		w.t.Fatal("there is no alarm")
	}
	w.rewind(Rewinding{To: time.UnixMilli(losses[0].Since)})
	var want []string
	for _, key := range pageKeys {
		want = append(want, fmt.Sprintf("%c=good-%[1]c", key))
	}
	w.shows(w.store, strings.Join(want, " "))
}

func (w *world) setAllNodes(m memvault.Mode) {
	for _, n := range w.memory.Nodes {
		n.Set(m)
	}
}

func TestAnAlarmNamesATimeBeforeAWriteThatWasUnderWay(t *testing.T) {
	for _, delay := range []time.Duration{1500 * time.Millisecond, 8 * time.Second} { // the second stalls the journal
		t.Run(delay.String(), func(t *testing.T) {
			inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
				w.settlePages()
				w.setAllNodes(memvault.Hung)
				var thief sync.WaitGroup
				thief.Go(func() { // a refused write takes effect too
					_ = bucket.PutMany(t.Context(), w.store, shop, []bucket.Item{{Key: "a", Content: []byte("junk")}})
				})
				thief.Go(func() {
					time.Sleep(delay)
					w.setAllNodes(memvault.Up)
					time.Sleep(3 * time.Second)
				})
				w.look()
				thief.Wait()
				w.putPages(pageKeys[1:], "junk-")
				w.rewindsToGoodPages()
			})
		})
	}
}

func TestAnAlarmNamesATimeBeforeJunkThatWasReplaced(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.settlePages()
		w.put("a", "junk-a")
		w.look()
		w.putPages(pageKeys, "more-")
		w.rewindsToGoodPages()
	})
}

func TestAnAlarmNamesATimeAfterYesterdaysWork(t *testing.T) { encryptAfterWork(t, 1) }

func TestTheWeeksWorkHidesNoEncryption(t *testing.T) { encryptAfterWork(t, 6) }

func encryptAfterWork(t *testing.T, days int) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.putPages(pageKeys[:3], "draft-")
		w.putPages(pageKeys[3:], "good-")
		w.look()
		w.days(10)
		w.putPages(pageKeys[:3], "good-")
		w.look()
		w.days(days)
		w.look()
		w.putPages(pageKeys, "junk-")
		w.rewindsToGoodPages()
	})
}
