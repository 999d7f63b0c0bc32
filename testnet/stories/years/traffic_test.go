//go:build slow

package years

import (
	"fmt"
	"slices"
	"time"
)

// cost is that of a command or a round, for the trace.
type cost struct {
	took time.Duration
	sent int64 // by the nodes meanwhile
}

func (c cost) String() string { return fmt.Sprintf("%d ms, %d kB", c.took.Milliseconds(), c.sent/1000) }

func (c cost) isNotable() bool { return c.took > 200*time.Millisecond || c.sent > 50_000 }

// measure returns a function that tells the cost since the call.
func (w *world) measure() func() cost {
	began, sent := time.Now(), w.nodes.Written()
	return func() cost { return cost{time.Since(began), w.nodes.Written() - sent} }
}

// traffic is what the nodes have sent for the present vault on a quiet Sunday, in bytes.
type traffic struct {
	routine int64
	drill   int64 // the last one, on whichever day it ran
}

// runNodes runs one round of each of the nodes' loops, and returns the bytes that were for vaults left in a move.
// Nodes announce and audit each vault alike, whatever its size and age, until its owner deletes it.
func (w *world) runNodes() (ofOtherVaults int64) {
	for _, name := range nodeRounds() {
		before := w.net.Written()
		w.call([]string{name})
		if name == "announce vaults" || name == "audit holders" {
			ofOtherVaults += (w.net.Written() - before) * w.moves / (w.moves + 1)
		}
	}
	return ofOtherVaults
}

// auditForADay runs the rounds of one day. A holder that has lost shards is audited closely for eight rounds,
// which would otherwise fall on the quiet Sundays of the next months.
func (w *world) auditForADay() { w.call(slices.Repeat([]string{"audit holders"}, 12)) }

// usualTraffic returns the medians of a measure around the sixth month and in the third year; 0 without quiet Sundays.
func (w *world) usualTraffic(measure func(traffic) int64) (early, late int64) {
	median := func(from, to int) int64 {
		var all []int64
		for d, sent := range w.traffic {
			if d >= from && d < to {
				all = append(all, measure(sent))
			}
		}
		if slices.Sort(all); len(all) == 0 {
			return 0
		}
		return all[len(all)/2]
	}
	for end := sixthMonth + 50; early == 0 && end < 2*365; end += 28 { // later if an event has filled that time
		early = median(sixthMonth-15, end)
	}
	return early, median(2*365, 3*365)
}

func (w *world) checkTraffic() {
	early, late := w.usualTraffic(func(t traffic) int64 { return t.routine + t.drill })
	w.t.Logf("a quiet Sunday's bytes: %d in the sixth month, %d in the third year", early, late)
	if late > 2*early {
		w.fail(bounded, "a quiet Sunday takes %d bytes in the third year, and %d in the sixth month", late, early)
	}
}
