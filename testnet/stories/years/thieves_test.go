//go:build slow

package years

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"
)

// This file holds the stories in which no one ever reads an alarm about lost data.

func thieves() []event {
	return []event{
		{name: "midnight-thief", scope: ofData, happen: awaitMidnight, unread: true, silent: true},
		{name: "slow-thief", scope: ofData, happen: stealSlowly, unread: true, silent: true},
		{name: "padding-thief", scope: ofData, happen: padAndSteal, unread: true, silent: true},
		{name: "gateway-thief", scope: ofData, happen: stealAtGateway, unread: true},
	}
}

// drawThefts gives each thief an equal share of the days that leave a year to notice his theft.
func drawThefts(seed uint64, days int) story {
	r, all := rand.New(rand.NewPCG(seed, 0)), thieves()
	s := story{seed: seed, days: days, guarded: seed%2 == 0, unread: true}
	span := max(1, (days-365-longest)/len(all))
	for i, drawn := range r.Perm(len(all)) {
		s.plan = append(s.plan, episode{event: all[drawn], start: 8 + i*span + r.IntN(span)})
		s.required = append(s.required, all[drawn].name)
	}
	return s
}

// ignores reports whether no one reads a kind of message or concern.
func (w *world) ignores(kind string) bool {
	aboutLostData := []string{"sudden_loss", "bucket_loss", "folder_gone", "prefix_gone"}
	return w.unread && slices.Contains(aboutLostData, strings.TrimSuffix(kind, "_recovered"))
}

// robMerchant deletes all that a merchant has, and one of the shop's letters.
func (w *world) robMerchant(merchant int) {
	w.noteTheft()
	for number := range wares {
		w.deleteInBucket(market, ware(merchant, number))
	}
	letter := fmt.Sprint("letter-", merchant)
	check(os.Remove(w.path("shop", letter)))
	delete(w.files, letter)
}

// awaitMidnight stores an invoice that no held state has yet. A thief takes it when the next month begins.
func awaitMidnight(w *world, e *episode) {
	w.ambushed = fmt.Sprint("0/invoice-", w.day)
	w.putInBucket(market, w.ambushed, w.noise(small))
	year, month, _ := w.now().UTC().Date()
	e.until = dayOf(time.Date(year, month+1, 1, 0, 0, 0, 0, time.UTC))
}

// stealAtMidnight starts the gateway in the month's first second. The thief's deletion is the first request that it serves.
func (w *world) stealAtMidnight() {
	w.note("a thief deletes %s while the gateway starts", w.ambushed)
	w.stopGateway()
	w.setClock(0)
	g := w.serve(w.writer())
	g.await(&g.writable, "the gateway takes no writes")
	w.gateway = g
	if w.deleteInBucket(market, w.ambushed); w.unsure[market+"/"+w.ambushed] {
		w.fail(harness, "the thief's deletion is refused")
	}
	w.noteTheft()
	w.sendClientsTo(g)
	w.ambushed = ""
}

// stealSlowly takes one merchant at a time, which is too little for an alarm.
func stealSlowly(w *world, _ *episode) {
	const pause = 12 // days
	w.robMerchant(0)
	w.plans(pause, "the second theft", func() { w.robMerchant(1) })
	w.plans(2*pause, "the third theft", func() { w.robMerchant(2) })
}

// padAndSteal lets junk settle, beside which three merchants are a small loss.
func padAndSteal(w *world, _ *episode) {
	for i := range 3 * merchants * wares {
		w.putInBucket(market, ware(merchants, i), w.noise(small))
	}
	w.plans(10, "the theft behind the junk", func() {
		for merchant := 3; merchant < 6; merchant++ {
			w.robMerchant(merchant)
		}
	})
}

// stealAtGateway uses the device's key on its own machine. The thief accepts his losses, so that no state is kept for
// them, and asks to delete the past. Of all this the people read only the requests, as they would any other.
func stealAtGateway(w *world, _ *episode) {
	for merchant := 6; merchant < merchants; merchant++ {
		w.robMerchant(merchant)
	}
	for _, key := range slices.Sorted(maps.Keys(w.buckets[live])) {
		w.putInBucket(live, key, w.noise(large))
	}
	for key := range w.buckets[archive] {
		w.deleteInBucket(archive, key)
	}
	for cid := range w.buckets[pins] {
		w.unpin(cid)
	}
	for _, bucket := range []string{market, live, archive} {
		w.do(w.writer(), "loss", "accept", "--bucket", bucket, "--always")
	}
	w.do(w.writer(), "loss", "accept", "--pins", "--always")
	month := w.now().UTC().Format("2006-01")
	w.plans(1, "the thief asks to delete the past", func() {
		w.run(w.writer(), "bucket", "forget", "--older-than", "1h", "--drop-locked", "--apply")
		w.run(w.writer(), "bucket", "forget", "--state", month, "--apply")
		w.runTimers("schedule check")
	})
	w.plans(16, "the thief tries again", func() { w.run(w.writer(), "release", "run") })
}
