package pace_test

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/internal/pace/pacetest"
)

const (
	rowSize = 16 << 20
	mbit    = pacetest.Mbit
	drip    = 8 << 10 // bytes a second, which the protocol's deadlines allow
)

func link(rate int64) *pacetest.Link { return &pacetest.Link{Lines: []*pacetest.Line{{Rate: rate}}} }

func hanging(rate, at int64) *pacetest.Link {
	l := link(rate)
	l.HangsAt = at
	return l
}

// outcome is how a gathering went.
type outcome struct {
	took    time.Duration
	bytes   int64
	atOnce  int
	refused int
}

// gather fetches k rows over links.
func gather(t *testing.T, trials *pace.Trials, k int, size int64, links ...*pacetest.Link) (o outcome) {
	var mu sync.Mutex
	running := 0
	count := func(n int) {
		mu.Lock()
		defer mu.Unlock()
		running += n
		o.atOnce = max(o.atOnce, running)
	}
	g := pace.Gathering{Needed: k, Size: size, Trials: trials, Fetch: func(ctx context.Context, source int) error {
		count(1)
		defer count(-1)
		return links[source].Download(ctx, size)
	}}
	for i := range links {
		g.Sources = append(g.Sources, ident.PublicKey{byte(i)})
	}
	begun := time.Now()
	have, failures := g.Run(t.Context())
	if have < k {
		t.Errorf("%d of %d rows: %v", have, k, failures)
	}
	o.took, o.refused = time.Since(begun), len(failures)
	for _, l := range links {
		o.bytes += l.Lines[0].Carried.Load()
	}
	return o
}

func timeAt(bytes, rate int64) time.Duration {
	return time.Duration(bytes) * time.Second / time.Duration(rate)
}

// Whatever the lines and the liars, k fetches run and one more, no fetch waits for its deadline, and the time is
// about that of the honest holders. Each liar may cost one row's transfer.
func TestGatheringOverSeededLines(t *testing.T) {
	for seed := range uint64(60) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 108))
			k, liars := 1+random.IntN(4), random.IntN(3)
			var links []*pacetest.Link
			slowest := int64(100 * mbit)
			for range k + random.IntN(3) {
				rate := int64(1+random.IntN(20)) * mbit
				links, slowest = append(links, link(rate)), min(slowest, rate)
			}
			for range liars {
				kinds := []*pacetest.Link{link(drip), hanging(100*mbit, 1), hanging(100*mbit, rowSize-1)}
				links = append(links, kinds[random.IntN(len(kinds))])
			}
			random.Shuffle(len(links), func(i, j int) { links[i], links[j] = links[j], links[i] })
			o := gather(t, new(pace.Trials), k, rowSize, links...)
			mostTime := timeAt(rowSize, slowest) + time.Duration(liars)*45*time.Second + time.Second
			mostBytes := int64(k+liars) * rowSize * 3 / 2
			if o.atOnce > k+1 || o.refused > 0 || o.took > mostTime || o.bytes > mostBytes {
				t.Errorf("seed %d, k = %d, %d liars: %+v; at most %v and %d bytes", seed, k, liars, o, mostTime, mostBytes)
			}
		})
	}
}

func TestEqualSlowSourcesAreKept(t *testing.T) {
	for _, rate := range []int64{mbit, 2 * mbit, 4 * mbit, 10 * mbit} {
		synctest.Test(t, func(t *testing.T) {
			links := []*pacetest.Link{link(rate), link(rate), link(rate), link(rate)}
			o := gather(t, new(pace.Trials), 2, rowSize, links...)
			if ended := links[0].Ended.Load() + links[1].Ended.Load(); ended > 0 || o.bytes > 2*rowSize*9/8 {
				t.Errorf("%d bytes a second: %d first sources were ended, %+v", rate, ended, o)
			}
		})
	}
}

func TestSourceThatHangsCostsThreeSeconds(t *testing.T) {
	for hang := range 4 {
		synctest.Test(t, func(t *testing.T) {
			var links []*pacetest.Link
			for range hang {
				links = append(links, hanging(1000*mbit, 1))
			}
			o := gather(t, new(pace.Trials), 1, rowSize, append(links, link(1000*mbit))...)
			if o.took > time.Duration(hang)*3*time.Second+time.Second/2 {
				t.Errorf("%d sources hang: %+v", hang, o)
			}
		})
	}
}

func TestManyGatheringsShareTheirTrials(t *testing.T) {
	const segments, size = 16, 1 << 20
	synctest.Test(t, func(t *testing.T) {
		trials, links := new(pace.Trials), []*pacetest.Link{link(2 * mbit), link(2 * mbit)}
		var group sync.WaitGroup
		for range segments {
			group.Go(func() { gather(t, trials, 1, size, links...) })
		}
		group.Wait()
		if bytes := links[0].Lines[0].Carried.Load() + links[1].Lines[0].Carried.Load(); bytes > segments*size*5/4 {
			t.Errorf("%d bytes for %d", bytes, segments*size)
		}
	})
}

// Sources that are all slow to begin, or wait for a limit of this machine, do not displace each other for ever.
func TestSourcesThatBeginLateAreWaitedFor(t *testing.T) {
	const wait = 40 * time.Second
	for paused, most := range map[bool]time.Duration{true: wait, false: wait + 15*time.Second} {
		synctest.Test(t, func(t *testing.T) {
			g := pace.Gathering{Sources: make([]ident.PublicKey, 4), Needed: 2, Size: rowSize, Trials: new(pace.Trials)}
			g.Fetch = func(ctx context.Context, _ int) error {
				if paused {
					defer pace.Of(ctx).Pause()()
				}
				select {
				case <-time.After(wait):
				case <-ctx.Done():
				}
				return ctx.Err()
			}
			ctx, cancel := context.WithTimeout(t.Context(), most+time.Second)
			defer cancel()
			if have, failures := g.Run(ctx); have < 2 {
				t.Errorf("paused %v: %d rows, %v", paused, have, failures)
			}
		})
	}
}

// An honest source is asked again after its pauses, however many slow ones have taken its place.
func TestSourceThatPausedReplacesASlowOne(t *testing.T) {
	for name, c := range map[string]struct {
		pauses []int64 // after how many bytes each of its first fetches stops
		others []int64 // their rates
		most   time.Duration
	}{
		"at the beginning":    {[]int64{1}, []int64{drip}, 10 * time.Second},
		"near the end":        {[]int64{rowSize - 1}, []int64{drip}, 10 * time.Second},
		"beside a slow line":  {[]int64{1}, []int64{2 * mbit}, 10 * time.Second},
		"also in its trial":   {[]int64{1, 1}, []int64{drip}, 45 * time.Second},
		"again and again":     {[]int64{4 << 20, 4 << 20}, []int64{drip}, 45 * time.Second},
		"beside two drippers": {[]int64{1}, []int64{drip, drip / 4 * 3}, 45 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			pauses := c.pauses
			g := pace.Gathering{Needed: 1, Size: rowSize, Trials: new(pace.Trials)}
			for i := range 1 + len(c.others) {
				g.Sources = append(g.Sources, ident.PublicKey{byte(i)})
			}
			g.Fetch = func(ctx context.Context, source int) error {
				if source > 0 {
					return link(c.others[source-1]).Download(ctx, rowSize)
				}
				honest := link(100 * mbit)
				if len(pauses) > 0 {
					honest.HangsAt, pauses = pauses[0], pauses[1:]
				}
				return honest.Download(ctx, rowSize)
			}
			begun := time.Now()
			if have, failures := g.Run(t.Context()); have != 1 || time.Since(begun) > c.most {
				t.Errorf("%s: %d rows after %v: %v", name, have, time.Since(begun), failures)
			}
		})
	}
}

func TestSourcesThatAllStallAreLeftToTheirDeadlines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := pace.Gathering{Sources: make([]ident.PublicKey, 2), Needed: 1, Size: rowSize, Trials: new(pace.Trials)}
		g.Fetch = func(ctx context.Context, _ int) error { return hanging(100*mbit, 2<<20).Download(ctx, rowSize) }
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		if _, failures := g.Run(ctx); len(failures) != 2 || ctx.Err() != nil {
			t.Errorf("the failures are %v; the context has %v", failures, ctx.Err())
		}
	})
}
