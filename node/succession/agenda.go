package succession

import (
	"context"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/members"
)

const (
	agendaLook  = 50 * time.Millisecond // how soon a loop that does not rest sees that a vault is due
	longestWait = time.Hour             // after which every vault is looked at, whatever was planned
)

// agenda runs one kind of work on the vaults in which this node has a vote, each at its own time. A vault that is
// not due costs no call to the store, and vaults that do not follow are never due.
type agenda struct {
	manager   *Manager
	work      func(ctx context.Context, due []ledger.Chain) // it calls postpone for each
	loop      *bg.Loop
	scheduler *members.Scheduler

	mu     sync.Mutex
	next   map[ident.CID]time.Time // a vault without an entry is due
	soon   time.Time               // the earliest of them, or earlier
	looked time.Time               // by the wall clock, like the others
}

func (m *Manager) newAgenda(name string, work func(context.Context, []ledger.Chain)) *agenda {
	a := &agenda{manager: m, work: work, next: map[ident.CID]time.Time{}, scheduler: members.NewScheduler(m.Volume, m.Log)}
	a.loop = bg.NewLoop(name, agendaLook, a.tick, bg.AtOnce(), bg.RestsFor(m.Changes, a.untilDue), bg.Log(m.Log))
	return a
}

func (a *agenda) run(ctx context.Context) error { return a.scheduler.Within(a.loop.Run)(ctx) }

// hurry makes a vault due.
func (a *agenda) hurry(vault ident.CID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.next, vault)
	a.soon = time.Time{}
	a.manager.Changes.Report()
}

// hurryAll makes all vaults due at a time.
func (a *agenda) hurryAll(at time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	clear(a.next)
	a.soon = at
	a.manager.Changes.Report()
}

// postpone sets when a vault is due again, unless it was hurried since it was taken.
func (a *agenda) postpone(vault ident.CID, until time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, taken := a.next[vault]; !taken {
		return
	}
	a.next[vault] = until
	if until.Before(a.soon) {
		a.soon = until
	}
}

// untilDue returns how long tick has nothing to do.
func (a *agenda) untilDue() time.Duration {
	now := a.manager.Now().Round(0)
	a.mu.Lock()
	defer a.mu.Unlock()
	if now.Before(a.looked) { // the clock has gone back, so all plans lie too far ahead
		clear(a.next)
		a.soon = time.Time{}
	}
	return max(a.soon.Sub(now), 0)
}

func (a *agenda) tick(ctx context.Context) error {
	if a.untilDue() > 0 {
		return nil
	}
	due, err := fromStore(ctx, a.manager.Volume, func(s *member.Store) ([]ledger.Chain, error) { return a.take(s), nil })
	if err != nil { // the node hurries its agendas when the volume is back
		a.mu.Lock()
		defer a.mu.Unlock()
		a.soon = a.manager.Now().Round(0).Add(time.Minute)
		return ctx.Err()
	}
	if len(due) > 0 {
		a.work(ctx, due)
	}
	return nil
}

// take returns the chains of the vaults that are due.
func (a *agenda) take(s *member.Store) (due []ledger.Chain) {
	now := a.manager.Now().Round(0)
	a.mu.Lock()
	defer a.mu.Unlock()
	planned, latest := a.next, now.Add(longestWait)
	a.next = make(map[ident.CID]time.Time, len(planned))
	a.looked = now
	a.soon = latest
	for _, vault := range s.All() {
		if at := planned[vault]; now.Before(at) {
			a.next[vault] = at
			if at.Before(a.soon) {
				a.soon = at
			}
			continue
		}
		a.next[vault] = latest
		if chain, err := s.Chain(vault); err == nil && a.manager.votesIn(chain.Current()) {
			due = append(due, chain)
		} else {
			a.manager.due.forget(vault)
		}
	}
	for vault := range planned {
		if _, isKept := a.next[vault]; !isKept {
			a.manager.due.forget(vault)
		}
	}
	return due
}
