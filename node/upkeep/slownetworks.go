package upkeep

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/node/repair"
)

// This file holds the rule that slow nodes of one vault hold up no other network's repairs.
//
// SPEC: a repair has five minutes. If it takes half a minute, what its network has brought is
// repaired beside the others for as long as a silent holder is waited for, with three
// hours each; those first that have held others up the longest time ago. Coming first for half an
// hour holds them up too: repairs that are just not slow could fill every shift.

const (
	jobLimit = 5 * time.Minute
	slowTurn = 30 * time.Minute

	longShift = 2 * shift // only a slow job makes one last so long
)

// slowNetwork is a network whose repairs have been slow.
type slowNetwork struct {
	until  time.Time // it counts as slow
	heldUp time.Time // when it last held others up
	first  time.Time // when it first began a shift after that; zero if it has not
}

// slowWork is what a steward does beside its other work. The steward's lock guards all but crew and loop.
type slowWork struct {
	crew *repair.Crew
	loop *bg.Loop
	slow map[string]slowNetwork
	jobs []repair.Job // of the newest plan

	began   time.Time          // the shift that is running
	waiting map[ident.CID]bool // the vaults that had jobs then and are still slow; nil between shifts
}

// RunSlow repairs the vaults of slow networks until ctx ends. It runs beside Run.
func (w *Steward) RunSlow(ctx context.Context) error { return w.slowWork.loop.Run(ctx) }

// isSlow notes that the nodes of a vault have held up a job.
func (w *Steward) isSlow(ctx context.Context, vault ident.CID) {
	groups, err := w.networks.Group(ctx, []ident.CID{vault})
	if err != nil {
		return // a paused volume: nothing is repaired
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for from := range groups {
		w.slowWork.slow[from] = slowNetwork{until: w.Now().Add(w.Rules.After), heldUp: w.Now()}
	}
}

// apart hands the jobs of slow networks over to the crew for them, and returns the others, of
// which the networks have their turns.
func (w *Steward) apart(ctx context.Context, jobs []repair.Job) (others []repair.Job) {
	from := w.networksOf(ctx, jobs)
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.Now()
	maps.DeleteFunc(w.slowWork.slow, func(_ string, n slowNetwork) bool { return !now.Before(n.until) })
	for name, n := range w.slowWork.slow {
		if !n.first.IsZero() && now.Sub(n.first) >= slowTurn {
			w.slowWork.slow[name] = slowNetwork{until: n.until, heldUp: now}
		}
	}
	network := func(j repair.Job) slowNetwork { return w.slowWork.slow[from[j.Charter().ID()]] }
	w.slowWork.jobs = nil
	for _, j := range jobs {
		if !network(j).until.IsZero() {
			w.slowWork.jobs = append(w.slowWork.jobs, j)
		} else {
			others = append(others, j)
			delete(w.slowWork.waiting, j.Charter().ID())
		}
	}
	slices.SortStableFunc(w.slowWork.jobs, func(a, b repair.Job) int { return network(a).heldUp.Compare(network(b).heldUp) })
	if len(w.slowWork.jobs) > 0 {
		w.slowWork.loop.Trigger()
	}
	return inTurn(others, from)
}

// networksOf returns which networks have brought the vaults of some jobs.
func (w *Steward) networksOf(ctx context.Context, jobs []repair.Job) map[ident.CID]string {
	from := map[ident.CID]string{}
	for _, j := range jobs {
		from[j.Charter().ID()] = ""
	}
	groups, err := w.networks.Group(ctx, slices.Collect(maps.Keys(from)))
	if err != nil {
		return from // a paused volume: nothing is repaired
	}
	for name, vaults := range groups {
		for _, v := range vaults {
			from[v] = name
		}
	}
	return from
}

// inTurn orders jobs, which come with the most endangered segment first.
//
// SPEC: every other repair is that of the most endangered segment. Those between are of the
// networks in turn, so that one whose segments are always in danger keeps no other waiting.
func inTurn(jobs []repair.Job, from map[ident.CID]string) (out []repair.Job) {
	rounds, turns := make([]int, len(jobs)), make([]int, len(jobs))
	had := map[string]int{}
	for i, j := range jobs {
		network := from[j.Charter().ID()]
		rounds[i], turns[i] = had[network], i
		had[network]++
	}
	slices.SortStableFunc(turns, func(a, b int) int { return cmp.Compare(rounds[a], rounds[b]) })
	taken := make([]bool, len(jobs))
	take := func(i int) {
		if !taken[i] {
			taken[i], out = true, append(out, jobs[i])
		}
	}
	danger := 0
	for _, i := range turns {
		for danger < len(jobs) && taken[danger] {
			danger++
		}
		if danger < len(jobs) {
			take(danger)
		}
		take(i)
	}
	return out
}

// workSlow repairs what slow networks have brought. What has just been tried waits, and so does
// a job for a new holder that has failed since the plan was made.
func (w *Steward) workSlow(ctx context.Context) error {
	w.mu.Lock()
	jobs := w.slowWork.jobs
	w.slowWork.jobs = nil
	w.slowWork.began, w.slowWork.waiting = w.Now(), map[ident.CID]bool{}
	for _, j := range jobs {
		w.slowWork.waiting[j.Charter().ID()] = true
	}
	w.mu.Unlock()
	defer w.endShift()
	jobs = slices.DeleteFunc(jobs, func(j repair.Job) bool {
		vault := j.Charter().ID()
		failed := func(to repair.Place) bool { return w.targetBackedOff(target{vault, to.Node}) }
		return w.segmentBackedOff(segmentOf{vault, j.Segment.CID}) || slices.ContainsFunc(j.To, failed)
	})
	if len(jobs) > 0 {
		w.comesFirst(ctx, jobs[0].Charter().ID())
		w.work(ctx, w.slowWork.crew, jobs)
	}
	return nil
}

// comesFirst notes that a shift of the slow crew begins with a vault.
func (w *Steward) comesFirst(ctx context.Context, vault ident.CID) {
	groups, _ := w.networks.Group(ctx, []ident.CID{vault}) // none while the volume is paused
	w.mu.Lock()
	defer w.mu.Unlock()
	for from := range groups {
		if n, slow := w.slowWork.slow[from]; slow && n.first.IsZero() {
			n.first = w.Now()
			w.slowWork.slow[from] = n
		}
	}
}
