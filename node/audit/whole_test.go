package audit

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// ways are how a holder that lacks some of its shards deals with being asked for them. Its
// inventory lists them all.
var ways = map[string]func(h *holder, gone []custody.Shard){
	"it admits what it is asked for": func(h *holder, gone []custody.Shard) { h.drop(gone...) },
	"it cannot tell now": func(h *holder, gone []custody.Shard) {
		h.away = map[custody.Shard]bool{}
		for _, s := range gone {
			h.away[s] = true
		}
	},
	"it says nothing of them": func(h *holder, gone []custody.Shard) {
		for _, s := range gone {
			h.hush[s] = true
		}
	},
	"it sends other bytes": func(h *holder, gone []custody.Shard) {
		for _, s := range gone {
			h.lies[s] = 1 << 30
		}
	},
	"it proves one group of each request": func(h *holder, _ []custody.Shard) { h.stingy = true },
	"it answers for inventories alone":    func(h *holder, _ []custody.Shard) { h.fails = true },
}

// restore gives a holder everything back.
func (h *holder) restore() {
	for s := range h.claims {
		h.shards[s] = 1 << 20
	}
	clear(h.hush)
	clear(h.lies)
	h.away, h.stingy, h.fails, h.busy, h.down = nil, false, false, false, nil
}

// Who keeps one in ten is known to have failed as a whole to f+1 members within two days,
// whatever he says of the others, and no lucky group makes it better. Who has everything
// again proves it, and is as good as before.
func TestKeepsOneInTen(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "simulates weeks, by one goroutine")
	const segments = 2000
	for name, act := range ways {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 4, 4, segments, 1<<20)
			w.pass(24 * time.Hour)
			h := w.holders[3]
			act(h, h.any(segments*9/10))
			w.pass(48 * time.Hour)
			for day := range 4 {
				if n := w.known(h, segments*8/10); n < ledger.Agreeing(4) {
					t.Fatalf("day %d: only %d members know it: %+v", day+2, n, w.of(w.members[0], h))
				}
				w.pass(24 * time.Hour)
			}
			h.restore()
			w.pass(4 * 24 * time.Hour)
			for _, m := range w.members[:3] {
				if got := w.of(m, h); got.State != ledger.HolderOK || !got.FailedSince.IsZero() {
					t.Errorf("restored: %+v", got)
				}
			}
		})
	}
}

// known counts the other members who know that a holder lacks so many shards at least.
func (w *world) known(h *holder, least int64) (members int) {
	for _, m := range w.members {
		if m.auditor.Me == h.key.Public() {
			continue
		}
		if got := w.of(m, h); got.State == ledger.HolderGone || got.Missing >= least {
			members++
		}
	}
	return members
}

// faults are what honest holders live through: each ends by itself within a day, or leaves
// most of what they hold in place.
var faults = map[string]func(h *holder, random *rand.Rand, on bool){
	"none": func(*holder, *rand.Rand, bool) {},
	"offline for less than a day": func(h *holder, _ *rand.Rand, on bool) {
		if h.down = nil; on {
			h.down = rpc.ErrTimeout
		}
	},
	"busy for less than a day": func(h *holder, _ *rand.Rand, on bool) { h.busy = on },
	"one volume of four is away": func(h *holder, _ *rand.Rand, on bool) {
		if h.away = nil; on {
			h.away = map[custody.Shard]bool{}
			for _, s := range h.any(len(h.shards) / 4) {
				h.away[s] = true
			}
		}
	},
	"one shard in a hundred is rotten": func(h *holder, random *rand.Rand, on bool) {
		if on {
			h.drop(h.any(max(len(h.shards)/100, 1))...)
		}
	},
}

// Whatever mix of liars and honest faults there is: who lacks most of what he should have is
// known as such by f+1 members within two days, and nobody honest is ever taken for one.
func TestMixesOfLiarsAndFaults(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "simulates weeks, by one goroutine")
	const segments = 400
	seed := seeded.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	any := func(names []string) string { return names[random.IntN(len(names))] }
	for range effort.Pick(3, 12) {
		members := []int{2, 4, 7}[random.IntN(3)]
		w := newWorld(t, 8, members, segments, 1<<20)
		w.pass(24 * time.Hour)
		liar, way, kept := w.holders[7], any(sorted(ways)), random.IntN(30)
		blind := w.holders[6]
		w.members[0].blind = blind.key.Public()
		ways[way](liar, liar.any(segments*(100-kept)/100))
		var story []string
		for i, h := range w.holders[1:6] {
			story = append(story, any(sorted(faults)))
			faults[story[i]](h, random, true)
		}
		w.pass(time.Duration(10+random.IntN(10)) * time.Hour)
		for i, h := range w.holders[1:6] {
			if story[i] != "one volume of four is away" { // it stays away
				faults[story[i]](h, random, false)
			}
		}
		w.pass(36 * time.Hour)
		told := fmt.Sprintf("%d members, %s and keeps %d %%, others: %q", members, way, kept, story)
		if n := w.known(liar, int64(segments*(100-kept)/100*9/10)); n < ledger.Agreeing(members) {
			t.Errorf("%s: only %d know it: %+v", told, n, w.of(w.members[0], liar))
		}
		for _, h := range w.holders[:7] {
			if n := w.known(h, segments/2); n >= ledger.Agreeing(members) && (h != blind || members > 2) {
				t.Errorf("%s: an honest holder is taken for lost by %d: %+v", told, n, w.of(w.members[1], h))
			}
		}
	}
}

// The sums and their limits, as docs/spec/custody.md derives them: who has nine tenths of what he
// lists, or shows three quarters, is not taken for failed in years; who has a tenth is in
// three rounds, with any number of lucky ones between.
func TestWholeRule(t *testing.T) {
	rules := Rules{Every: DefaultEvery, RepairAfter: DefaultRepair}
	const perRound = 6
	// fails returns the round in which a holder fails that has, or excuses, parts of all.
	fails := func(seed uint64, has, excuses float64, rounds int) int {
		random := rand.New(rand.NewPCG(seed, 0))
		var w whole
		var m mute
		for round := range rounds {
			var proved, lacks, untold int64
			for range perRound + w.closerLook() {
				switch x := random.Float64(); {
				case x < has:
					proved++
				case x < has+excuses:
					untold++
				default:
					lacks++
				}
			}
			now := int64(round+1) * rules.Every.Milliseconds()
			w.heard(proved, lacks, untold, now)
			said := something
			if proved+lacks == 0 {
				said = nothing
			}
			if m.heard(said, false, w.Scant, now, 3*rules.Every); w.fails(lacks, now, m, rules) {
				return round + 1
			}
		}
		return 0
	}
	const years = 3 * 365 * 12
	for seed := range uint64(20) {
		for _, c := range []struct {
			has, excuses float64
			from, to     int // rounds in which it fails; 0: never
		}{
			{1, 0, 0, 0}, {0.95, 0, 0, 0}, {0.75, 0.25, 0, 0}, {0.1, 0, 2, 3}, {0.5, 0, 2, 12}, {0.1, 0.9, 13, 18}, {0.3, 0.6, 2, 26},
		} {
			if got := fails(seed, c.has, c.excuses, years); got < c.from || got > c.to {
				t.Errorf("seed %d: who has %.2f and excuses %.2f fails in round %d, not %d to %d", seed, c.has, c.excuses, got, c.from, c.to)
			}
		}
	}
}

// A holder that had failed is cleared by proofs of all that it lists, and nothing less.
func TestRecoveredRule(t *testing.T) {
	failed := whole{Failed: 100, Lacks: lacksMost, Scant: scantMost}
	for name, c := range map[string]struct {
		change             func(w *whole)
		inventory, missing int64
		want               bool
	}{
		"nothing":                     {func(*whole) {}, 101, 0, false},
		"a lucky group":               {func(w *whole) { w.heard(1, 0, 0, 200) }, 101, 0, false},
		"458 proofs":                  {func(w *whole) { w.heard(458, 0, 0, 200) }, 101, 0, false},
		"459 proofs":                  {func(w *whole) { w.heard(459, 0, 0, 200) }, 101, 0, true},
		"459 proofs, and one failure": {func(w *whole) { w.heard(459, 0, 1, 200) }, 101, 0, false},
		"600 proofs, and two excuses": {func(w *whole) { w.heard(300, 0, 1, 200); w.heard(300, 0, 1, 300) }, 101, 0, true},
		"600 proofs, and one lie":     {func(w *whole) { w.heard(300, 0, 0, 200); w.heard(300, 1, 0, 300) }, 101, 0, false},
		"no inventory since":          {func(w *whole) { w.heard(459, 0, 0, 200) }, 99, 0, false},
		"every shard":                 {func(w *whole) { w.Shown = 900 }, 101, 100, true},
		"every shard but one":         {func(w *whole) { w.Shown = 899 }, 101, 100, false},
	} {
		w := failed
		c.change(&w)
		if got := w.recovered(c.inventory, 1000, c.missing); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// A node that has forgotten the vault, and comes back with an empty disk, lacks everything,
// as it says itself: it may be given all of it again, at once.
func TestComesBackEmpty(t *testing.T) {
	w := newWorld(t, 4, 2, 300, 1<<20)
	w.pass(24 * time.Hour)
	h := w.holders[3]
	h.down = shardrpc.ErrUnknownVault
	w.pass(10 * time.Hour)
	h.down = nil
	h.lose(h.any(300)...)
	w.rounds(3)
	for _, m := range w.members {
		if got := w.of(m, h); got.State != ledger.HolderOK || got.Missing != 300 || !got.FailedSince.IsZero() {
			t.Errorf("%+v", got)
		}
	}
}

// A holder that has failed, and whose shards were all moved elsewhere, has nothing left to
// prove: it may be given shards again. So may one whose failure was noted by a clock that
// was ahead.
func TestNobodyHasFailedForEver(t *testing.T) {
	effort.Slow(t)
	for name, ahead := range map[string]time.Duration{"all is moved": 0, "the clock was a year ahead": 365 * 24 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 4, 2, 500, 1<<20)
			h, m := w.holders[3], w.members[0]
			m.skew = ahead
			w.pass(24 * time.Hour)
			ways["it sends other bytes"](h, h.any(450))
			w.pass(12 * time.Hour)
			if got := w.of(m, h); got.State != ledger.HolderFailed {
				t.Fatalf("%+v", got)
			}
			m.skew = 0
			if ahead == 0 {
				w.vault.Map = without(w.vault.Map, h.key.Public())
			} else {
				h.restore()
			}
			w.pass(4 * 24 * time.Hour)
			if got := w.of(m, h); got.State != ledger.HolderOK || !got.FailedSince.IsZero() {
				t.Errorf("%+v", got)
			}
		})
	}
}

// A shard that was first in doubt by a clock that was ahead is found missing all the same.
func TestDoubtsFromTheFuture(t *testing.T) {
	w := newWorld(t, 4, 2, 20, 1<<20)
	h, m := w.holders[3], w.members[0]
	h.away = map[custody.Shard]bool{h.any(1)[0]: true}
	m.skew = 365 * 24 * time.Hour
	for len(slices.Collect(m.board.doubtedBy(place{w.vault.ID, h.key.Public()}, fromExcuse))) == 0 {
		w.round()
	}
	m.skew = 0
	w.pass(3 * 24 * time.Hour)
	if missing := m.missing(w, h); len(missing) != 1 {
		t.Errorf("missing: %v, %+v", missing, w.of(m, h))
	}
}

// without is a map of which a node holds nothing any more.
func without(m *custody.Map, node ident.PublicKey) *custody.Map {
	left := custody.New()
	for _, h := range m.Holders() {
		left.Holder(h)
	}
	for s := range m.All() {
		s.Held = slices.Clone(s.Held)
		for i, h := range s.Held {
			if m.Holders()[h].Node == node {
				s.Held[i] = custody.Nowhere
			}
		}
		left.Add(s)
	}
	return left
}

func sorted[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
