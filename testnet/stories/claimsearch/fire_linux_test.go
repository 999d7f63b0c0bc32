//go:build slow

package claimsearch

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/exit"
)

// This file ends some stories with a fire, and with a second loss while the new vault is being uploaded.
//
// The invariant: a recovery with the new kit brings the last backup from before the fire or a later one. Otherwise it
// exits with 3, and its hint brings that backup.

// hasFire takes turns, so that it changes nothing else that a seed draws.
func (s story) hasFire() bool { return len(s.copies) > 0 && s.seed%2 == 0 }

// burnTwice follows the last hints, which have made every copy complete.
func (w *world) burnTwice() {
	copies := those(w.offsite, func(c *offsite) bool { return c.whereabouts() == present })
	if !w.hasFire() || len(copies) == 0 || w.t.Failed() {
		return
	}
	w.logf("== second-loss")
	c, oldKit := pick(w.random, copies), w.kit()
	w.owed = w.owedByCopies()
	backups := those(w.owed, func(it *item) bool { return !it.isObject })
	last := backups[len(backups)-1]
	w.burn(c)
	w.startAgain(c)

	before, enough := itemSegmentsIn(c), 1+w.random.IntN(len(backups))
	end := time.Now().Add(time.Duration(2+w.random.IntN(3)) * time.Second)
	w.runUntil(c, func() bool {
		if diskOf(c) == nil {
			return time.Now().After(end)
		}
		return itemSegmentsIn(c) >= before+enough
	})
	w.recoverUnfinished(c, oldKit, last)

	w.heard = nil // setup has explained how a vault can be lost
	w.switchOn()
	w.followSuggestions(w.run("offsite", "run", c.address()))
	w.followHints(w.examine())
}

// burn destroys all but one copy and the kits.
func (w *world) burn(saved *offsite) {
	w.switchOff()
	for _, d := range w.holders {
		d.discard()
	}
	w.t.Chdir(w.dir) // a job has entered the laptop's home
	w.must(os.RemoveAll(w.path(laptop)))
	w.offsite, w.friends = []*offsite{saved}, 0
}

// startAgain makes a new vault from a copy, and adds that place to it without uploading.
func (w *world) startAgain(c *offsite) {
	first := w.newInvoice()
	from, done := c.open()
	r := w.succeed(w.run(slices.Concat(
		[]string{"setup", w.shop(), "--store", w.newStoreDisk().at, "--phrase-file", w.kit(), "--from-offsite"}, from[1:], answers([]string{"setup"}))...))
	done()
	w.acknowledge(first)
	w.switchOn()
	w.followSuggestions(r)
	add := c.addArgs
	if k, isKept := c.place.(*keeper); isKept {
		add = []string{k.run("--new-line")}
		k.learn(add[0])
	}
	w.succeed(w.run(slices.Concat([]string{"offsite", "add", "--yes", "--no-copy"}, add)...))
}

var withOldKit = regexp.MustCompile(`holdfast (recover .*?--phrase-file OLD-KIT.*?--target [^\s;]+)`)

// recoverUnfinished recovers with the new kit, and follows the hint.
func (w *world) recoverUnfinished(c *offsite, oldKit string, last *item) {
	t, end := w.beginTrial()
	defer end()
	from, done := c.open()
	defer done()
	heir := t.newMachine()
	hasLast := func() bool {
		return slices.ContainsFunc(t.itemsIn(t.path(heir)), func(it *item) bool { return !it.isObject && !it.acknowledged.Before(last.acknowledged) })
	}
	r := t.runOn(heir, append([]string{"recover", "--phrase-file", t.kit(), "--target", filepath.Join(t.path(heir), "back")}, from...)...)
	switch printed := withOldKit.FindStringSubmatch(r.text()); {
	case r.code == 0 && !hasLast():
		t.found("the new kit restores less than %v with exit code 0: %s", last, r)
	case r.code == 0:
	case r.code == exit.Unread.Code && printed != nil:
		args := strings.Fields(strings.NewReplacer("OLD-KIT", oldKit, "'", "").Replace(printed[1]))
		again := t.runOn(heir, args...)
		if !hasLast() {
			t.found("the hint does not bring %v: %s", last, again)
		}
	default:
		t.found("nothing leads to the old kit: %s", r)
	}
}
