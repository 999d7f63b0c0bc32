package replica

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// paces is how long each member took when it was last asked for something of one kind. It is
// safe for concurrent use.
type paces struct {
	mu   sync.Mutex
	last map[ident.PublicKey]time.Duration
}

// What counts as slower than any answer.
const (
	paceFailed = 24 * time.Hour // a wrong answer, or none
	paceSilent = 2 * paceFailed // no answer to the last Sync
)

// noticedPace is what makes a difference where there are other reasons to ask one member first.
const noticedPace = 100 * time.Millisecond

func (p *paces) note(member ident.PublicKey, took time.Duration, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.last == nil {
		p.last = map[ident.PublicKey]time.Duration{}
	}
	if err != nil {
		took = paceFailed
	}
	p.last[member] = took
}

// all returns a copy for the caller to change.
func (p *paces) all() map[ident.PublicKey]time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := map[ident.PublicKey]time.Duration{}
	maps.Copy(out, p.last)
	return out
}

// readiest returns the members, those last that have not answered the last Sync, and the
// others by how fast they were: one that is held costs as long as its deadlines are, once.
func (rep *Replica) readiest() []ledger.Member {
	took := rep.paces.all()
	for _, a := range rep.heard {
		if a.Err != nil {
			took[a.Member.Node] += paceSilent
		}
	}
	members := slices.Clone(rep.charter.Members)
	slices.SortStableFunc(members, func(a, b ledger.Member) int { return cmp.Compare(took[a.Node], took[b.Node]) })
	return members
}

// startingWith returns the members with one of them first, unless that one was slower by seconds.
func (rep *Replica) startingWith(first ledger.Member) []ledger.Member {
	took := rep.paces.all()
	members := slices.DeleteFunc(rep.readiest(), func(m ledger.Member) bool { return m.Node == first.Node })
	members = slices.Insert(members, 0, first)
	slices.SortStableFunc(members, func(a, b ledger.Member) int {
		return cmp.Compare(took[a.Node].Truncate(time.Second), took[b.Node].Truncate(time.Second))
	})
	return members
}
