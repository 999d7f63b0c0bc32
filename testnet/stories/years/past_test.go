//go:build slow

package years

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// This file holds the model of the long past: the first state of a month stays for 13 months, and that of a year for seven years.

// state is what the buckets had at the start of a month.
type state struct {
	time      time.Time
	buckets   map[string]contents
	heldUntil int
}

func dayOf(t time.Time) int { return int(t.Sub(firstDay()) / day) }

func sameYear(a, b time.Time) bool { return a.UTC().Year() == b.UTC().Year() }

func sameMonth(a, b time.Time) bool { return sameYear(a, b) && a.UTC().Month() == b.UTC().Month() }

// holdEnd returns the day until which a state is held, given the time of the one before. It is 0 if it is not held.
func holdEnd(previous, now time.Time) int {
	switch {
	case !sameYear(previous, now):
		return dayOf(now.AddDate(7, 0, 0))
	case !sameMonth(previous, now):
		return dayOf(now.AddDate(0, 13, 0))
	}
	return 0
}

// beginMonth gives the gateway the look that it would have taken in the month's first minute, unless that was done.
func (w *world) beginMonth() {
	var previous time.Time
	if len(w.states) > 0 {
		previous = w.states[len(w.states)-1].time
	}
	if sameMonth(previous, firstDay().AddDate(0, 0, w.day)) {
		return
	}
	s := state{buckets: map[string]contents{}}
	for name, objects := range w.buckets {
		s.buckets[name] = maps.Clone(objects)
	}
	robbed := w.ambushed != ""
	if robbed {
		w.try(harness, w.stealAtMidnight)
	}
	w.setClock(time.Minute)
	if w.unread || w.day == 0 || !w.isWorkday() { // a Sunday has its daily round after the work, which may lock versions
		w.call([]string{"keep the buckets' past"})
	}
	s.time, s.heldUntil = w.now(), holdEnd(previous, w.now())
	if w.states = append(w.states, s); robbed {
		w.try(exact, func() { w.readAtOnce(s) })
	}
}

// readAtOnce reads a held state while the commits after it still exist.
func (w *world) readAtOnce(s state) {
	at := w.listedTime(w.writer(), s).Format(time.RFC3339)
	w.compareObjects("by restore at "+at, market, w.restored(w.writer(), "restore", "--bucket", market, "--at", at), s.buckets[market])
}

// longPast returns the bytes of the states that are held on a day. A hold copies nothing, so content counts once.
func (w *world) longPast(on int) (total int) {
	counted := map[string]bool{}
	count := func(buckets map[string]contents) (added int) {
		for _, objects := range buckets {
			for _, content := range objects {
				if !counted[content] {
					added += len(content)
				}
				counted[content] = true
			}
		}
		return added
	}
	count(w.buckets)
	for _, s := range w.states {
		if on < s.heldUntil {
			total += 2*count(s.buckets) + perEntry // up to half of a log is unused
		}
	}
	return total
}

// theft is the last one of a month.
type theft struct {
	time    time.Time
	noticed int // the day
}

func (w *world) noteTheft() {
	w.thefts = slices.DeleteFunc(w.thefts, func(t theft) bool { return sameMonth(t.time, w.now()) })
	w.thefts = append(w.thefts, theft{w.now(), dayOf(w.now().AddDate(0, 11, 0))})
}

func (w *world) noticesToday(t theft) bool { return t.noticed == w.day }

// checkMonthOfTheft reads the start of a theft's month, eleven months after the theft.
func (w *world) checkMonthOfTheft() {
	if i := slices.IndexFunc(w.thefts, w.noticesToday); i >= 0 {
		w.readFirst(func(t time.Time) bool { return sameMonth(t, w.thefts[i].time) })
	}
}

// checkYearsOfThefts reads the start of each year that had a theft.
func (w *world) checkYearsOfThefts() {
	for i, stolen := range w.thefts {
		if i == 0 || !sameYear(w.thefts[i-1].time, stolen.time) {
			w.readFirst(func(t time.Time) bool { return sameYear(t, stolen.time) })
		}
	}
}

// readFirst reads the first state and the first backup of a period: on a machine with an empty cache, and from disks.
func (w *world) readFirst(within func(time.Time) bool) {
	s := w.states[slices.IndexFunc(w.states, func(s state) bool { return within(s.time) })]
	b := w.backups[slices.IndexFunc(w.backups, func(b backup) bool { return within(b.time) })]
	w.note("the owner wants the data of %s back", s.time.Format(time.DateOnly))
	machine := w.fresh("spare")
	w.do(machine, "recover", "--phrase-file", w.kit)
	at, offline := w.listedTime(machine, s).Format(time.RFC3339), w.offlineCommand()
	for _, command := range [][]string{{"restore"}, offline} {
		way := fmt.Sprintf("by %s at %s", command[0], at)
		restored := func(bucket string) contents {
			return w.restored(machine, slices.Concat(command, []string{"--bucket", bucket, "--at", at})...)
		}
		for _, bucket := range []string{market, live, archive} {
			w.compareObjects(way, bucket, restored(bucket), s.buckets[bucket])
		}
		w.wantAmong(way, "a pin", restored(pins), slices.Collect(maps.Values(s.buckets[pins])))
	}
	id := snapshotAt(w.do(machine, "snapshots", "--json").out, b.time)
	for _, command := range [][]string{{"restore", id}, append(offline, "--snapshot", id)} {
		if id == "" || !maps.Equal(w.restored(machine, command...), b.files) {
			w.fail(exact, "%s does not return the backup of %s", command[0], b.time.Format(time.DateOnly))
		}
	}
}

// listedTime returns the time under which the vault lists a month's state. If it lists none, the owner tries the true time.
func (w *world) listedTime(machine string, s state) time.Time {
	for line := range strings.Lines(w.do(machine, "hold", "list", "--json").out) {
		var held struct {
			Kind string
			Time time.Time
		}
		if json.Unmarshal([]byte(line), &held) == nil && held.Kind == "bucket_objects" && sameMonth(held.Time, s.time) {
			return held.Time
		}
	}
	return s.time
}
