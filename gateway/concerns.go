package gateway

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/news"
)

// This file holds the list of what needs a person at the gateway that writes, and its ways out: the log, the
// report for other commands, and the routes. faults.go and upkeep.go find the concerns.

// tellEvery is how often reminders and failed deliveries are looked for. A change is told at once.
const tellEvery = time.Minute

// board has the standing concerns of each kind that has been checked. It is safe for concurrent use.
type board struct {
	mu      sync.Mutex
	byKind  map[concern.Kind][]concern.Concern
	changed func() // is called after each change
}

func newBoard(standing []concern.Concern, changed func()) *board {
	b := &board{byKind: map[concern.Kind][]concern.Concern{}, changed: changed}
	for _, c := range standing {
		b.byKind[c.Kind] = append(b.byKind[c.Kind], c)
	}
	return b
}

// set replaces the concerns of a kind, and returns those that are new.
func (b *board) set(kind concern.Kind, all []concern.Concern) (fresh []concern.Concern, changed bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	before, checked := b.byKind[kind]
	if checked && slices.EqualFunc(before, all, concern.Concern.Equal) {
		return nil, false
	}
	b.byKind[kind] = slices.Clone(all)
	b.changed()
	return slices.DeleteFunc(slices.Clone(all), func(c concern.Concern) bool {
		return slices.ContainsFunc(before, func(old concern.Concern) bool { return old.Key == c.Key })
	}), true
}

// keepOnly lets all other kinds count as not checked, and reports whether there were any.
func (b *board) keepOnly(kinds ...concern.Kind) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	before := len(b.byKind)
	maps.DeleteFunc(b.byKind, func(k concern.Kind, _ []concern.Concern) bool { return !slices.Contains(kinds, k) })
	return len(b.byKind) < before
}

// look returns the standing concerns, the most severe first.
func (b *board) look(now time.Time) concern.Look {
	b.mu.Lock()
	defer b.mu.Unlock()
	checked := slices.Sorted(maps.Keys(b.byKind))
	judged := func(k concern.Kind) bool { return k != bucketview.GatewayLost && slices.Contains(checked, k) }
	l := concern.Look{Time: now, Judged: judged}
	for _, kind := range checked {
		l.Concerns = append(l.Concerns, b.byKind[kind]...)
	}
	concern.Sort(l.Concerns)
	return l
}

// report gives all concerns of a kind that stand now. Without any it says that the kind was checked, and has
// ended. It does not wait for a route.
func (g *Gateway) report(kind concern.Kind, all ...concern.Concern) {
	g.reportWith(func(c concern.Concern) { g.warn("%s", c) }, kind, all)
}

// reportWith is report for a caller that logs the new concerns itself.
func (g *Gateway) reportWith(log func(concern.Concern), kind concern.Kind, all []concern.Concern) {
	fresh, changed := g.board.set(kind, all)
	for _, c := range fresh {
		log(c)
	}
	if changed && slices.Contains(bucketview.GatewayKinds(), kind) {
		g.saveReport(false)
	}
}

// loadReport goes on from what the last gateway of the profile has left.
func (g *Gateway) loadReport() {
	var r bucketview.GatewayReport
	if !g.cfg.ReadOnly {
		r, _ = bucketview.ReadGatewayReport(g.cfg.Home, g.cfg.Name) // the first check replaces a damaged one
	}
	for _, c := range r.Concerns {
		if c.Kind == bucketview.GatewayQuota {
			g.refusals.note(c.Key, time.Time{})
		}
		if c.Kind == bucketview.GatewayPublic {
			g.wasPublic = append(g.wasPublic, c.Key)
		}
	}
	g.telling = g.newTelling()
	g.board, g.unheld, g.lost = newBoard(r.Concerns, g.telling.Trigger), r.Unheld, r.Lost
}

// saveReport leaves the gateway's own concerns for status. That it was replaced needs no person once it has stopped.
func (g *Gateway) saveReport(stopped bool) {
	if g.cfg.ReadOnly {
		return
	}
	g.saving.Lock()
	defer g.saving.Unlock()
	own := slices.DeleteFunc(g.board.look(g.now()).Concerns, func(c concern.Concern) bool {
		return !slices.Contains(bucketview.GatewayKinds(), c.Kind) || c.Kind == bucketview.GatewayLost ||
			stopped && c.Kind == bucketview.GatewayReplaced
	})
	r := bucketview.GatewayReport{Concerns: own, Stopped: stopped, Unheld: g.unheld, Lost: g.lost}
	if err := r.Save(g.cfg.Home, g.cfg.Name); err != nil {
		g.warn("%v cannot show the gateway's alarms: %v", remedy.Command{"status"}, err)
	}
}

// newTelling returns the loop that keeps the routes informed. It shares its record with watch and jobs, so that each
// route gets a message once.
func (g *Gateway) newTelling() *bg.Loop {
	teller, said := concern.Teller{File: string(news.Watched(g.cfg.Home, g.cfg.vault)) + "-told"}, ""
	return bg.NewLoop("send the gateway's alarms", tellEvery, func(ctx context.Context) error {
		switch err := teller.Tell(ctx, g.cfg.Routes(), g.board.look(g.now())); {
		case err == nil:
			said = ""
		case ctx.Err() == nil && err.Error() != said:
			said = err.Error()
			g.warn("an alarm was not sent, and is tried again every minute: %s", said)
		}
		return nil
	})
}
