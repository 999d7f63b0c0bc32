package pace

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
)

// Gathering downloads from any Needed of its sources. So many downloads run, and one more during a trial.
type Gathering struct {
	Sources []ident.PublicKey // the best first
	Needed  int
	Size    int64 // of each download
	Trials  *Trials

	// Fetch downloads from the source with that index, and keeps the result. It is called by several goroutines
	// at once, but never twice at once for one source.
	Fetch func(ctx context.Context, source int) error
}

// Run returns how many downloads have succeeded, and the errors of those that have failed. One that was ended for
// another has not failed. Every Fetch has ended when it returns.
func (g Gathering) Run(ctx context.Context) (have int, failures []error) {
	r := &gatherer{Gathering: g, ends: make(chan *fetch)}
	for i := range g.Sources {
		r.waiting = append(r.waiting, &source{index: i, bar: trialTime})
	}
	look := time.NewTicker(trialLook)
	defer look.Stop()
	for r.steer(ctx); len(r.running)+r.ending > 0; r.steer(ctx) {
		select {
		case f := <-r.ends:
			r.ended(f)
		case <-look.C:
		}
	}
	return r.have, r.failures
}

// gatherer is the state of one Run.
type gatherer struct {
	Gathering
	ends chan *fetch

	waiting  []*source // that can be asked, in the order of their trials
	running  []*fetch
	ending   int // fetches that were ended, and have not returned yet
	have     int
	failures []error

	challenger *fetch    // nil between trials
	challenged *source   // for which Trials.end is owed; may be nil
	rest       time.Time // before which only silence starts a trial
}

type source struct {
	index int
	asked int
	bar   time.Duration // it challenges only a fetch that needs longer
}

const (
	barFactor  = 4
	barRate    = 125_000   // bytes a second: the smallest line that repair is made for
	highestBar = time.Hour // a source that reaches it is asked only in place of one that has failed
)

// replaced raises the bar of a source whose fetch is thrown away after so many bytes. A pause thus keeps no source
// from replacing one that drips, and a liar cannot displace an honest source again and again.
//
// SPEC: Each time that a holder is replaced, this bar rises fourfold, plus the time that its discarded bytes take at 1 Mbit/s.
func (s *source) replaced(bytes int64) { s.bar = barFactor*s.bar + timeFor(bytes, barRate) }

type fetch struct {
	*source
	meter  *Meter
	cancel context.CancelFunc
	err    error
}

// steer starts and ends fetches.
func (g *gatherer) steer(ctx context.Context) {
	if g.have >= g.Needed || ctx.Err() != nil {
		g.endTrial(false)
		for len(g.running) > 0 {
			g.end(g.running[0])
		}
		return
	}
	for g.have+len(g.running) < g.Needed && len(g.waiting) > 0 {
		g.ask(ctx, g.best())
	}
	if g.have+len(g.running) <= g.Needed {
		g.endTrial(false) // a failure has settled it
	}
	waitsForLimit := slices.ContainsFunc(g.running, func(f *fetch) bool { return f.meter.read().paused })
	switch {
	case waitsForLimit || len(g.running) == 0:
	case g.challenger != nil:
		g.decide()
	case g.have+len(g.running) > g.Needed: // one that was ended has succeeded all the same
		last, _ := g.slowest()
		g.end(last)
	case g.ending == 0:
		g.challenge(ctx)
	}
}

// best returns the position of the waiting source that has cost the least.
//
// SPEC: A holder that has stalled is asked last for that segment.
func (g *gatherer) best() int {
	return slices.Index(g.waiting, slices.MinFunc(g.waiting, func(a, b *source) int { return cmp.Compare(a.bar, b.bar) }))
}

// ask starts a fetch from the waiting source at that position.
func (g *gatherer) ask(ctx context.Context, at int) *fetch {
	f := &fetch{source: g.waiting[at]}
	f.asked++
	ctx, f.cancel = context.WithCancel(ctx)
	ctx, f.meter = StartDownload(ctx, g.Size)
	g.waiting, g.running = slices.Delete(g.waiting, at, at+1), append(g.running, f)
	go func() {
		f.err = g.Fetch(ctx, f.index)
		g.ends <- f
	}()
	return f
}

// end cancels a fetch. Its source can be asked again once it has returned.
func (g *gatherer) end(f *fetch) {
	f.cancel()
	g.running = slices.DeleteFunc(g.running, func(other *fetch) bool { return other == f })
	g.ending++
}

// ended takes in a fetch that has returned.
func (g *gatherer) ended(f *fetch) {
	wasEnded := !slices.Contains(g.running, f)
	if !wasEnded {
		g.end(f)
	}
	g.ending--
	switch {
	case f.err == nil:
		g.have++
	case wasEnded:
		g.waiting = append(g.waiting, f.source)
	default:
		g.failures = append(g.failures, f.err)
	}
}

// slowest returns the fetch that would finish last, apart from the challenger; nil if there is none.
func (g *gatherer) slowest() (last *fetch, at reading) {
	for _, f := range g.running {
		r := f.meter.read()
		isSlower := last == nil || r.left() > at.left() || r.isSilent()
		if f != g.challenger && isSlower {
			last, at = f, r
		}
	}
	return last, at
}

// challenge begins a trial if one is due. The sources take turns, so that a slow one hides no other.
//
// SPEC: The first trial begins after three seconds. After one that changed nothing, the next waits 30 seconds.
// ... A holder that sends no byte for three seconds starts one at once.
func (g *gatherer) challenge(ctx context.Context) {
	last, r := g.slowest()
	next := slices.IndexFunc(g.waiting, func(s *source) bool { return s.bar < min(r.left(), highestBar) })
	isDue := r.age >= trialTime && !time.Now().Before(g.rest)
	switch {
	case next < 0:
	case r.isSilent():
		g.challenger = g.ask(ctx, g.best())
	case isDue && g.Trials.begin(g.Sources[last.index], false):
		g.challenger, g.challenged = g.ask(ctx, next), last.source
	}
}

// decide ends a trial whose time is up. Two sources that are both silent at their second try may only be slow to
// begin, so they are left to their deadlines.
//
// SPEC: The steward then ends whichever fetch would finish last, judged by its remaining bytes and recent rate.
func (g *gatherer) decide() {
	challenger, tried := g.challenger, g.challenger.meter.read()
	hasFinished := !slices.Contains(g.running, challenger)
	if !hasFinished && !tried.isTried() {
		return
	}
	last, r := g.slowest()
	isFirstSilence := r.isSilent() && last.asked == 1
	switch {
	case hasFinished || tried.left() < r.left() || isFirstSilence:
		last.replaced(r.bytes)
		g.end(last)
		g.endTrial(false)
	case tried.isSilent() && challenger.asked == 1:
		g.end(challenger)
		g.endTrial(false)
	case !r.isSilent():
		g.end(challenger)
		g.endTrial(true)
	}
}

func (g *gatherer) endTrial(withstood bool) {
	if withstood {
		g.rest = time.Now().Add(trialRest)
	}
	if g.challenged != nil {
		g.Trials.end(g.Sources[g.challenged.index], withstood)
	}
	g.challenger, g.challenged = nil, nil
}
