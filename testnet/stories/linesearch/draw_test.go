//go:build slow

package linesearch

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/virtualnet"
	"holdfast/internal/prose"
)

const (
	mb = 1_000_000
	// fullSegment is enough data for one segment of the full size.
	fullSegment = 35 * mb
	// latecomers are the machines beside the first shops: two newcomers, a friend and an empty one.
	latecomers = 4
)

// story is what a seed decides. The first shop is the owner, whose vault meets every operation.
type story struct {
	seed          uint64
	shops         int
	lines         []virtualnet.Line // of the machines, in the order of their arrival
	files, object int               // the sizes of the owner's first backup and S3 object
	each          int               // the size of each shop's backup when all back up at once
	troubles      map[string]trouble
}

type troubleKind string

const (
	outage troubleKind = "is cut off"
	hangs  troubleKind = "hangs"
	drips  troubleKind = "drips"
)

// trouble befalls one machine during one operation.
type trouble struct {
	kind  troubleKind
	shop  int
	after int64         // bytes that the machines have sent for the operation
	lasts time.Duration // an outage ends by itself, and other troubles end with the operation
}

func draw(seed uint64) story {
	r := rand.New(rand.NewPCG(seed, 0))
	s := story{
		seed: seed, shops: 3 + int(seed%6), // the sizes take turns, so that twenty seeds are spread over them
		files: 4*mb + r.IntN(8*mb), object: 6*mb + r.IntN(4*mb), each: mb + r.IntN(2*mb), troubles: map[string]trouble{},
	}
	switch seed % 5 {
	case 2, 3:
		s.files = fullSegment
	case 4:
		s.object = fullSegment
	}
	for range s.shops + latecomers {
		s.lines = append(s.lines, drawLine(r))
	}
	s.drawTroubles(r)
	s.drawRouters(r)
	return s
}

// spread draws a number so that each doubling between the limits is as likely.
func spread(r *rand.Rand, least, most float64) float64 {
	return least * math.Pow(most/least, r.Float64())
}

func drawLine(r *rand.Rand) virtualnet.Line {
	milliseconds := func(least, most float64) time.Duration {
		return time.Duration(spread(r, least, most)) * time.Millisecond
	}
	up := int64(spread(r, 1, 100) * virtualnet.Mbit)
	return virtualnet.Line{
		Up: up, Down: int64(float64(up) * spread(r, 1, 10)),
		Delay: milliseconds(2, 80), Jitter: milliseconds(1, 5), Queue: milliseconds(30, 600),
	}
}

// drawRouters gives three seeds of every seven a modem whose deep queue other traffic fills, and three closed shops.
// The owner and the shop that drains stay open, and are the first relays.
func (s *story) drawRouters(r *rand.Rand) {
	turn := s.seed % 7
	if slices.Contains([]uint64{2, 3, 4}, turn) {
		l := &s.lines[r.IntN(2)*r.IntN(s.shops)]
		l.Busy, l.Queue = true, time.Duration(spread(r, 1000, 5000))*time.Millisecond
	}
	if slices.Contains([]uint64{3, 4, 5}, turn) {
		for range 1 + s.shops/4 {
			s.lines[firstBystander+r.IntN(s.shops-firstBystander)].Closed = true
		}
	}
}

func (s story) hasRelays() bool {
	return slices.ContainsFunc(s.lines, func(l virtualnet.Line) bool { return l.Closed })
}

// longestTrip returns the longest wait behind other traffic.
func (s story) longestTrip() (trip time.Duration) {
	for _, l := range s.lines {
		if l.Busy {
			trip = max(trip, l.Queue)
		}
	}
	return trip
}

// drawTroubles gives one operation an outage. Where a quorum can spare a member, it may give some others a sick node.
func (s *story) drawTroubles(r *rand.Rand) {
	all := operations()
	if isSick := s.shops > 3 && r.IntN(2) == 0; isSick {
		sick := trouble{kind: []troubleKind{hangs, drips}[r.IntN(2)], shop: firstBystander + r.IntN(s.shops-firstBystander)}
		for _, op := range all {
			if op.bearsSickNode && r.IntN(2) == 0 {
				sick.after = r.Int64N(2) * mb
				s.troubles[op.name] = sick
			}
		}
	}
	cut := trouble{kind: outage, shop: r.IntN(2) * r.IntN(s.shops), after: (1 + r.Int64N(3)) * mb}
	cut.lasts = time.Duration(5+r.IntN(56)) * time.Second
	name := all[r.IntN(len(all))].name
	if name == "recover" {
		cut.shop = s.shops + latecomers - 1 - min(cut.shop, 1) // only the empty machine and the friend take part
	}
	s.troubles[name] = cut
}

func (s story) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "seed %d: %d shops, %d MB of files, an object of %d MB", s.seed, s.shops, s.files/mb, s.object/mb)
	for i, l := range s.lines {
		fmt.Fprintf(&text, "\nshop%d: %.1f Mbit/s up, %.1f down, delay %v, queue %v",
			i+1, float64(l.Up)/virtualnet.Mbit, float64(l.Down)/virtualnet.Mbit, l.Delay, l.Queue)
		text.WriteString(prose.Mark(l.Busy, ", filled by others") + prose.Mark(l.Closed, ", behind relays"))
	}
	for _, op := range operations() {
		if t, has := s.troubles[op.name]; has {
			fmt.Fprintf(&text, "\n%s: %v", op.name, t)
		}
	}
	return text.String()
}

func (t trouble) String() string {
	text := fmt.Sprintf("shop%d %s after %d MB", t.shop+1, t.kind, t.after/mb)
	if t.lasts > 0 {
		text += fmt.Sprint(" for ", t.lasts)
	}
	return text
}

func TestTwentySeedsDrawEveryKind(t *testing.T) {
	var all string
	for seed := range uint64(20) {
		all += draw(seed+1).String() + "\n"
	}
	for _, kind := range []string{"3 shops", "8 shops", "35 MB of files", "object of 35 MB", "shop1 is cut off", string(hangs), string(drips), "filled by others", "behind relays"} {
		if !strings.Contains(all, kind) {
			t.Errorf("no seed draws %q:\n%s", kind, all)
		}
	}
}
