//go:build slow

package linesearch

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// nodeSize is what each of the five nodes holds. Under the code 2/5, as much data fills half of each.
	nodeSize  = 24 * mb
	fiveShops = 5
)

// badWeek is what a seed draws for the story of two losses.
type badWeek struct {
	seed  uint64
	fates []fate // by shop
	order []int  // in which the shops act
}

// fate is one shop's part of a bad week.
type fate struct {
	dies, returns  bool
	photos, orders int  // bytes; the photos stay, and each night has new orders
	nights         int  // before the losses
	leavesHistory  bool // if that does not fit; otherwise the owner asks for more room
	kills          []kill
}

// kill ends a move some time after it has printed some words.
type kill struct {
	words   string
	delay   time.Duration
	thenRun bool // the job's timer fires before the owner is back
}

// moveSteps are words that a move prints, each with about the time until its next step.
func moveSteps() []kill {
	return []kill{
		{words: "Create it and move?", delay: 300 * time.Millisecond},
		{words: "The new kit is written", delay: 10 * time.Second},
		{words: "needs both kits", delay: 4 * time.Second},
		{words: "succeeded", delay: time.Second},
		{words: "carrying snapshots", delay: 3 * time.Second},
		{words: "reading the copy back", delay: 500 * time.Millisecond},
		{words: "reading the copy back", delay: 10 * time.Second},
	}
}

// drawBadWeek gives every third seed a survivor that acts first, and whose files alone are about as large as the free room.
func drawBadWeek(seed uint64) badWeek {
	r := rand.New(rand.NewPCG(seed, 2))
	week := badWeek{seed: seed, order: r.Perm(fiveShops), fates: make([]fate, fiveShops)}
	small, rest := week.order, nodeSize
	if seed%3 == 0 {
		large := &week.fates[week.order[0]]
		large.photos, large.orders, large.nights = 7*mb+r.IntN(8*mb), mb/4, 2
		small, rest = week.order[1:], rest-large.photos-mb/2
	}
	for i, who := range small {
		share := rest
		if others := len(small) - i - 1; others > 0 {
			share = int(float64(rest/(others+1)) * spread(r, 0.5, 1.6))
		}
		f := &week.fates[who]
		f.nights, f.photos = 2+r.IntN(3), int(float64(share)*spread(r, 0.05, 0.6))
		f.orders, rest = (share-f.photos)/f.nights, rest-share
	}
	for _, i := range r.Perm(len(small))[:2] {
		week.fates[small[i]].dies, week.fates[small[i]].returns = true, r.IntN(4) > 0
	}
	for i := range week.fates {
		week.fates[i].leavesHistory = r.IntN(3) > 0
		if r.IntN(2) == 0 {
			week.fates[i].kills = drawKills(r)
		}
	}
	return week
}

func drawKills(r *rand.Rand) (kills []kill) {
	steps := moveSteps()
	for _, i := range slices.Sorted(slices.Values(r.Perm(len(steps))[:1+r.IntN(3)])) {
		delay := time.Duration(float64(steps[i].delay) * r.Float64()).Round(time.Millisecond)
		kills = append(kills, kill{steps[i].words, delay, r.IntN(2) == 0})
	}
	return kills
}

func (w badWeek) String() string {
	text := fmt.Sprintf("seed %d, in the order of acting:", w.seed)
	for _, i := range w.order {
		f := w.fates[i]
		text += fmt.Sprintf("\nshop%d: dies %v, returns %v, %d bytes of photos, %d nights of %d bytes, leaves history %v, kills %v",
			i+1, f.dies, f.returns, f.photos, f.nights, f.orders, f.leavesHistory, f.kills)
	}
	return text
}

func (k kill) String() string { return fmt.Sprintf("%v after %q", k.delay, k.words) }
