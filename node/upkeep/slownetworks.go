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
// SPEC: one whose repair takes 30 seconds moves to a separate queue.
// An ordinary repair has five minutes. A network stays in that queue for as long as a silent holder is waited for,
// and each repair has three hours there. A network that has used that crew for some time lets each of the others
// have as long, also if its repairs were just not slow: those could fill every shift.

const (
	jobLimit = 5 * time.Minute
	slowTurn = 30 * time.Minute

	longShift = 2 * shift // only a slow job makes one last so long
)

// slowNetwork is a network whose repairs have been slow.
type slowNetwork struct {
	until time.Time // it counts as slow
	turn  time.Time // before then it gets a shift only if no other's is earlier
}

// slowWork is what a steward does beside its other work. The steward's lock guards all but crew and loop.
type slowWork struct {
	crew *repair.Crew
	loop *bg.Loop
	slow map[string]slowNetwork
	jobs []repair.Job         // of the newest plan
	from map[ident.CID]string // the networks that have brought their vaults

	last map[ident.CID][]repair.Job // the first few of each vault's newest survey

	began   time.Time               // the shift that is running
	waiting map[ident.CID]bool      // the vaults that had jobs then and are still slow; nil between shifts
	ended   map[ident.CID]time.Time // when the last job of a vault has ended in it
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
		w.slowWork.slow[from] = slowNetwork{until: w.Now().Add(w.Rules.After), turn: later(w.slowWork.slow[from].turn, w.Now())}
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// keepLast remembers some jobs of a vault's survey until its next one ends. A lying member can make that
// outlast a plan, and a vault without jobs would lose its turn. The caller holds the lock.
//
// SPEC: A vault keeps its turn while its members are slow to answer.
func (s *slowWork) keepLast(vault ident.CID, jobs []repair.Job) {
	if delete(s.last, vault); len(jobs) > 0 {
		s.last[vault] = slices.Clone(jobs[:min(len(jobs), leastTasks)])
	}
}

// overdueJobs returns the last jobs of the vaults whose surveys have not ended in time for a plan.
func (w *Steward) overdueJobs(plan []repair.Job) []repair.Job {
	w.mu.Lock()
	defer w.mu.Unlock()
	overdue := maps.Clone(w.slowWork.last)
	for _, j := range plan {
		delete(overdue, j.Charter().ID())
	}
	return slices.Concat(slices.Collect(maps.Values(overdue))...)
}

// apart hands the jobs of slow networks over to the crew for them, and returns the others, of
// which the networks have their turns.
func (w *Steward) apart(ctx context.Context, jobs []repair.Job) (others []repair.Job) {
	all := slices.Concat(jobs, w.overdueJobs(jobs))
	from := w.networksOf(ctx, all)
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.Now()
	maps.DeleteFunc(w.slowWork.slow, func(_ string, n slowNetwork) bool { return !now.Before(n.until) })
	for name, n := range w.slowWork.slow {
		if last := now.Add(w.Rules.After); n.turn.After(last) { // among very many networks, or by a wrong clock
			w.slowWork.slow[name] = slowNetwork{until: n.until, turn: last}
		}
	}
	network := func(j repair.Job) slowNetwork { return w.slowWork.slow[from[j.Charter().ID()]] }
	w.slowWork.jobs, w.slowWork.from = nil, from
	for i, j := range all {
		if !network(j).until.IsZero() {
			w.slowWork.jobs = append(w.slowWork.jobs, j)
		} else if i < len(jobs) {
			others = append(others, j)
			delete(w.slowWork.waiting, j.Charter().ID())
		}
	}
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
// SPEC: Every second repair goes to the most endangered segment, and the others to the subnets in turn.
// So one whose segments are always in danger keeps no other waiting.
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
	jobs, from := w.slowWork.jobs, w.slowWork.from
	w.slowWork.jobs = nil
	w.slowWork.began, w.slowWork.waiting = w.Now(), map[ident.CID]bool{}
	w.slowWork.ended = map[ident.CID]time.Time{}
	networks := map[string]bool{}
	for _, j := range jobs {
		w.slowWork.waiting[j.Charter().ID()], networks[from[j.Charter().ID()]] = true, true
	}
	jobs = w.due(jobs, from)
	w.mu.Unlock()
	defer w.endShift(from, len(networks))
	jobs = slices.DeleteFunc(jobs, func(j repair.Job) bool {
		vault := j.Charter().ID()
		failed := func(to repair.Place) bool { return w.targetBackedOff(target{vault, to.Node}) }
		return w.segmentBackedOff(segmentOf{vault, j.Segment.CID}) || slices.ContainsFunc(j.To, failed)
	})
	if len(jobs) > 0 {
		w.work(ctx, w.slowWork.crew, jobs)
	}
	return nil
}

// due returns the jobs of the network whose turn is first, and then of those whose turns have come. Any
// other could begin a job of hours just because the first has few. The caller holds the lock.
func (w *Steward) due(jobs []repair.Job, from map[ident.CID]string) []repair.Job {
	if len(jobs) == 0 {
		return nil
	}
	turn := func(j repair.Job) time.Time { return w.slowWork.slow[from[j.Charter().ID()]].turn }
	slices.SortStableFunc(jobs, func(a, b repair.Job) int { return turn(a).Compare(turn(b)) })
	last := later(turn(jobs[0]), w.Now())
	return slices.DeleteFunc(jobs, func(j repair.Job) bool { return turn(j).After(last) })
}

// reportSlow is report for the slow crew.
func (w *Steward) reportSlow(r repair.Result) {
	w.report(r)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.slowWork.ended[r.Charter().ID()] = w.Now()
}

// endShift puts off the turns of those that have used a shift, for which so many networks had jobs. Turns
// are times, not sums: ever new networks, which have used nothing, would come before all others.
//
// SPEC: There a subnet that has used some time lets each of the others have as long, up to the grace in all.
func (w *Steward) endShift(from map[ident.CID]string, networks int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := &w.slowWork
	for vault, at := range s.ended {
		if n, slow := s.slow[from[vault]]; slow {
			n.turn = later(n.turn, s.began.Add(time.Duration(networks)*at.Sub(s.began)))
			s.slow[from[vault]] = n
		}
	}
	w.prolongPauses(from)
	s.waiting = nil
}
