//go:build slow

package years

import (
	"cmp"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
)

// The flags of TestYears: go test -tags slow ./testnet/stories/years -run TestYears -seed 7 -timeout 1h
var (
	seed       = flag.Uint64("seed", 0, "play the story of this seed")
	days       = flag.Int("days", 3*365, "how many days the story has")
	only       = flag.String("events", "", "play these events, in this order, in place of drawn ones; separate them by commas")
	unread     = flag.Bool("unread", false, "draw four thefts, and let no one read an alarm about lost data")
	noLongPast = flag.Bool("no-long-past", false, "make the vault without the long past, and stop at the first failure")
	verbose    = flag.Bool("commands", false, "print every command and message")
	nodeLogs   = flag.Bool("nodes", false, "with -commands: print the nodes' logs too")
)

func TestMain(m *testing.M) {
	effort.InMemory()
	effort.Patient()
	debug.SetGCPercent(300)
	time.Local = time.UTC // the shop's months are those of the long past
	os.Exit(m.Run())
}

func TestYears(t *testing.T) {
	switch {
	case *seed == 0:
		t.Skip("takes minutes: -run TestYears -seed N")
	case *only != "":
		play(t, inOrder(*seed, strings.Split(*only, ",")...))
	case *unread:
		play(t, drawThefts(*seed, *days))
	default:
		play(t, draw(*seed, *days))
	}
}

func TestTheSeedDrawsTheStory(t *testing.T) {
	if a, again, b := draw(1, 1095).String(), draw(1, 1095).String(), draw(2, 1095).String(); a != again || a == b {
		t.Errorf("the seeds 1, 1 and 2 draw:\n%s\n%s\n%s", a, again, b)
	}
	for _, e := range events() {
		drawn := e.due != nil
		for seed := range uint64(8) {
			has := strings.Contains(draw(seed+1, 1095).String(), e.name)
			if drawn = drawn || has; e.always && !has {
				t.Errorf("the seed %d does not draw %s", seed+1, e.name)
			}
		}
		if !drawn {
			t.Errorf("eight seeds never draw %s", e.name)
		}
	}
}

// story is all that a seed decides beforehand. The timing of goroutines and the keys differ from run to run.
type story struct {
	seed     uint64
	days     int
	guarded  bool
	schedule string // of the job; Sundays if empty
	plan     []episode
	required []string // the events that have yet to occur for the story to pass
	unread   bool     // no one reads an alarm about lost data, and a month is one step
	asSoonAs bool     // each event begins as soon as the one before is over
}

// episode is one event in a story.
type episode struct {
	event
	start    int
	until    int           // the harm lasts at least until this day
	expected []*expected   // messages that have not come yet
	unclean  bool          // the writer of a pair has gone without a clean stop
	undone   func() string // says what the harm still does; may be nil
}

const sixthMonth = 150 // its first day. It has no events, so that there are quiet days to compare with.

func pastSixthMonth(d int) int {
	if d > sixthMonth-30 && d < sixthMonth+31 {
		return d + 61
	}
	return d
}

func draw(seed uint64, days int) story {
	r := rand.New(rand.NewPCG(seed, 0))
	s := story{seed: seed, days: days, guarded: seed%2 == 0}
	for _, scope := range []scope{ofNodes, ofKeys, ofData} {
		var deck []event
		for d := 8 + r.IntN(300); d < days-longest; d += longest + r.IntN(300) {
			if len(deck) == 0 {
				deck = slices.DeleteFunc(events(), func(e event) bool { return e.scope != scope || e.due != nil || e.always })
				r.Shuffle(len(deck), func(i, j int) { deck[i], deck[j] = deck[j], deck[i] })
			}
			d = pastSixthMonth(d)
			s.plan, deck = append(s.plan, episode{event: deck[0], start: d}), deck[1:]
		}
	}
	for _, e := range slices.DeleteFunc(events(), func(e event) bool { return !e.always }) {
		for half := range 2 {
			span := max(1, (days-longest)/2)
			s.plan = append(s.plan, episode{event: e, start: pastSixthMonth(8 + half*span + r.IntN(span))})
		}
	}
	slices.SortStableFunc(s.plan, func(a, b episode) int { return cmp.Compare(a.start, b.start) })
	return s
}

// inOrder returns a story that ends with the last of the named events.
func inOrder(seed uint64, names ...string) story {
	s := story{seed: seed, days: 3 * 365, guarded: seed%2 == 0, asSoonAs: true, required: names}
	all := slices.Concat(events(), thieves())
	for _, name := range names {
		e := all[slices.IndexFunc(all, func(e event) bool { return e.name == name })]
		s.unread = s.unread || e.unread
		if e.due == nil {
			s.plan = append(s.plan, episode{event: e, start: 8})
		}
	}
	return s
}

func (s story) String() string {
	text := fmt.Sprintf("seed %d, guardians: %v", s.seed, s.guarded)
	for _, e := range s.plan {
		text += fmt.Sprintf("; day %d: %s", e.start, e.name)
	}
	return text
}

func play(t *testing.T, s story) {
	t.Log(s)
	w := newWorld(t, s)
	w.startTestnet()
	w.begin()
	for ; w.day < w.days && len(w.failures) < mostFailures; w.day++ {
		planned := len(w.plan) > 0 && w.plan[0].start == w.day
		if planned || w.isWorkday() || w.busy[w.day] || slices.ContainsFunc(w.thefts, w.noticesToday) {
			w.playDay()
		}
		if *noLongPast && t.Failed() {
			return
		}
		if w.asSoonAs && w.isOver() {
			w.days = w.day
		}
	}
	if len(w.required) > 0 {
		w.fail(harness, "these events have not occurred: %s", strings.Join(w.required, ", "))
	}
	w.try(exact, w.checkYearsOfThefts)
	for _, way := range ways() {
		w.try(exact, func() { way(w) })
	}
	w.try(bounded, w.checkSpace)
	w.checkTraffic()
}

// isOver reports whether all events have ended, and all thefts were noticed.
func (w *world) isOver() bool {
	unnoticed := slices.ContainsFunc(w.thefts, func(t theft) bool { return t.noticed > w.day })
	return len(w.plan)+len(w.open)+len(w.required) == 0 && !unnoticed
}

// isWorkday reports whether the shop works and backs up today: on Sundays, or on the first of each month.
func (w *world) isWorkday() bool {
	if w.unread {
		return firstDay().AddDate(0, 0, w.day).Day() == 1
	}
	return w.day%7 == 0
}

// playDay plays one day. The nodes' rounds and the guardian's watch run about once a month, and while an event concerns them.
func (w *world) playDay() {
	workday, sent := w.isWorkday(), w.net.Written()
	monthly := workday && (w.unread || w.day%28 == 0)
	w.followWriter()
	w.beginMonth()
	w.setClock(time.Hour)
	began := w.beginEvents()
	if workday {
		w.try(harness, w.work)
	}
	if workday || w.unread {
		w.call(gatewayRounds())
	}
	w.commit()
	w.setClock(w.hourOfChecks(began))
	if monthly || w.isOpen(ofNodes) || w.isOpen(ofTime) {
		sent += w.runNodes()
	}
	if before := w.net.Written(); w.runTimers("drill").out != "" {
		w.drilled = w.net.Written() - before
		sent += w.drilled
	}
	if workday {
		w.runJob(w.runTimers("run"))
	} else {
		w.runTimers("schedule check")
	}
	if monthly || w.isOpen(ofKeys) {
		w.watch()
	}
	if w.readMessages(); monthly && len(w.open) == 0 {
		w.traffic[w.day] = traffic{routine: w.net.Written() - sent, drill: w.drilled}
		w.trace("traffic: %+v", w.traffic[w.day])
	}
	if w.runErrands() {
		w.commit()
		w.readMessages()
	}
	w.endEvents()
	w.try(exact, w.checkMonthOfTheft)
}

// hourOfChecks is later than yesterday's if an event began then, so that a full day has passed since its harm was first seen.
func (w *world) hourOfChecks(began bool) time.Duration {
	const step = 15 * time.Minute
	hour := 3*time.Hour + 30*time.Minute
	if yesterday, ok := w.firstSeen[w.day-1]; ok {
		hour = yesterday + step
	} else if !began {
		hour += step
	}
	if began {
		w.firstSeen[w.day] = hour
	}
	return hour
}

func (w *world) watch() {
	if w.guardians[watcher] != "" {
		w.run(w.path(watcher), "watch", "--once", "--webhook", w.routes.URL+"/"+guardian)
	}
}

// runJob notes the backup that a run of the job has acknowledged.
func (w *world) runJob(r result) {
	if strings.Contains(r.out+r.said, "durable: ") {
		w.noteBackup()
	}
	if r.code != 0 && w.isCalm() {
		w.fail(quiet, "the job fails on a quiet day: %s", r)
	}
}

// beginEvents begins those that are due, unless an event of the same scope is still open.
func (w *world) beginEvents() (began bool) {
	begin := func(e episode) {
		e.start, began = w.day, true
		w.open = append(w.open, &e)
		w.note("%s", e.name)
		if e.needs == nil || e.needs(w) {
			w.required = slices.DeleteFunc(w.required, func(name string) bool { return name == e.name })
			w.try(harness, func() { e.happen(w, &e) })
		}
		w.busy[w.day+1], w.busy[e.until] = true, true
	}
	for len(w.plan) > 0 && w.plan[0].start <= w.day && !w.isOpen(w.plan[0].scope) && (!w.asSoonAs || len(w.open) == 0) {
		begin(w.plan[0])
		w.plan = w.plan[1:]
	}
	for _, e := range events() {
		if e.due != nil && !slices.ContainsFunc(w.open, func(o *episode) bool { return o.name == e.name }) && e.due(w) {
			begin(episode{event: e})
		}
	}
	return began
}

func (w *world) isOpen(s scope) bool {
	return slices.ContainsFunc(w.open, func(e *episode) bool { return e.scope == s })
}

// isCalm reports whether nothing has happened that may need a person.
func (w *world) isCalm() bool {
	return !slices.ContainsFunc(w.open, func(e *episode) bool { return !e.silent })
}

// longest is how many days it may take to end the concerns of an event.
const longest = 75

// endEvents ends the open events when nothing is left of any, and then reads the data back.
func (w *world) endEvents() {
	if len(w.open) == 0 {
		return
	}
	left := w.leftToDo()
	if len(left) == 0 { // news of what people have just done still belongs to the event
		w.runTimers("schedule check")
		w.watch()
		w.readMessages()
		left = append(w.leftToDo(), w.concerns()...)
	}
	if len(left) > 0 && slices.ContainsFunc(w.open, func(e *episode) bool { return w.day < e.start+longest }) {
		w.trace("left: %s", strings.Join(left, " | "))
		return
	}
	if len(left) > 0 {
		w.fail(advice, "after %d days: %s", longest, strings.Join(left, "\n        "))
		w.errands, w.standing = nil, map[string]message{}
	}
	if w.isOpen(ofNodes) {
		w.auditForADay()
	}
	w.note("it is over")
	w.open = nil
	if w.asSoonAs && len(w.plan) > 0 {
		w.plan[0].start = w.day + 1
		return
	}
	w.try(exact, func() { pick(w.random, ways())(w) })
	w.try(bounded, w.checkSpace)
}

func (w *world) leftToDo() (left []string) {
	for _, e := range w.open {
		if w.day < max(e.until, e.start+1) || len(e.expected) > 0 {
			left = append(left, e.name+" goes on")
		} else if e.undone != nil && e.undone() != "" {
			left = append(left, e.undone())
		}
	}
	for _, m := range w.standing {
		left = append(left, m.String())
	}
	for _, e := range w.errands {
		left = append(left, "still to do: "+e.what)
	}
	return left
}

// mostFailures ends a run whose later failures probably follow from the first.
const mostFailures = 12

// try turns a panic into a failure, so that the run goes on if it can.
func (w *world) try(check string, f func()) {
	defer func() {
		if p := recover(); p != nil {
			if w.fail(check, "%v", p); check == harness {
				w.days = w.day
			}
		}
	}()
	f()
}

// fail reports a failure with the last lines of the story. One that only repeats an earlier one is left out.
func (w *world) fail(check, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	w.trace("FAILED: %s: %s", check, text)
	if gist := check + fmt.Sprintf("%.40s", strings.Map(dropDigits, text)); !w.failures[gist] {
		w.failures[gist] = true
		w.t.Errorf("seed %d, day %d: not true that %s: %.1500s\n  %s", w.seed, w.day, check, text,
			strings.Join(w.notes[max(0, len(w.notes)-8):], "\n  "))
	}
}

func dropDigits(r rune) rune {
	if r >= '0' && r <= '9' {
		return -1
	}
	return r
}

// note adds a line to the story.
func (w *world) note(format string, args ...any) {
	w.notes = append(w.notes, fmt.Sprintf("day %d: %.150s", w.day, fmt.Sprintf(format, args...)))
	w.trace("== "+format, args...)
}

func (w *world) trace(format string, args ...any) {
	if *verbose {
		text := strings.ReplaceAll(fmt.Sprintf(format, args...), w.dir+"/", "")
		fmt.Fprintf(os.Stderr, "%4d %s %s\n", w.now().Sub(firstDay())/day, w.now().Format("15:04"), strings.ToValidUTF8(strings.TrimSpace(text), ""))
	}
}

func nodeLog(w *world) *slog.Logger {
	if !*nodeLogs {
		return nil
	}
	out := writerFunc(func(line []byte) { w.trace("%s", line) })
	return slog.New(slog.NewTextHandler(out, &slog.HandlerOptions{Level: slog.LevelDebug}))
}
