package members

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/rpc"
)

// This file holds how a node finds out with one question to each other node in which vaults that one has
// nothing new. Where there is no summary, for whatever reason, the caller asks about the vault itself.

const (
	roundLife    = 15 * time.Minute // a round that has waited so long, or slept, says nothing
	listingLife  = time.Hour        // of a list that is not asked for again
	maxSummaries = 1 << 19          // of all nodes together
)

// Summarizer is a node that describes the vaults that it shares with this one.
type Summarizer interface {
	Summaries(ctx context.Context, known ledger.Summaries) (ledger.Summaries, error)
}

// Summaries remembers the last list of each node. It is safe for concurrent use. With a nil one no node has a summary.
type Summaries struct {
	At  func(node ident.PublicKey) Summarizer
	Now func() time.Time

	mu     sync.Mutex
	rounds int64
	nodes  map[ident.PublicKey]*listing
	size   int // summaries in all lists
}

// listing is one node's last answer. The lock of Summaries guards it.
type listing struct {
	asking chan struct{} // holds a value while the node is asked
	round  int64         // the last one that had begun when it was asked
	asked  time.Time
	list   ledger.Summaries
	err    error // the list is older than the round then
}

// Round is one pass through the vaults. What it says was answered after it began, unless BeginWithin made it. A nil one has no summaries.
type Round struct {
	of     *Summaries
	number int64
	began  time.Time     // by the wall clock, which counts a suspend
	reuses time.Duration // how old an answer from before it may be
	missed atomic.Bool
}

// Begin starts a round. No node is asked before the round needs it.
func (s *Summaries) Begin() *Round {
	if s == nil {
		return nil
	}
	now := s.Now().Round(0)
	s.mu.Lock()
	defer s.mu.Unlock()
	for node, l := range s.nodes {
		if now.Sub(l.asked).Abs() > listingLife {
			s.size -= l.list.Len()
			delete(s.nodes, node)
		}
	}
	s.rounds++
	return &Round{of: s, number: s.rounds, began: now}
}

// BeginWithin is Begin for a caller to whom answers up to some age are good enough.
func (s *Summaries) BeginWithin(age time.Duration) *Round {
	r := s.Begin()
	if r != nil {
		r.reuses = age
	}
	return r
}

// Answers reports whether a node has answered, if only with a refusal.
func (r *Round) Answers(ctx context.Context, node ident.PublicKey) bool {
	ctx, cancel := context.WithTimeout(ctx, AskLimit)
	defer cancel()
	_, err := r.list(ctx, node)
	var refusal *rpc.Refusal
	return err == nil || errors.As(err, &refusal)
}

// Of returns the summaries of a vault, by node, of the members that have this very charter in force.
func (r *Round) Of(ctx context.Context, charter ledger.Charter) map[ident.PublicKey]ledger.Summary {
	if r == nil {
		return nil
	}
	all := map[ident.PublicKey]ledger.Summary{}
	for _, a := range AskAll(ctx, charter.Members, func(ctx context.Context, m ledger.Member) (ledger.Summaries, error) { return r.list(ctx, m.Node) }) {
		if s, listed := a.Value.Find(charter.CID()); listed {
			all[a.Member.Node] = s
		}
	}
	if r.OlderThan(roundLife) {
		return nil
	}
	return all
}

// OlderThan reports whether the round began more than d ago, or the clock has gone back by as much.
func (r *Round) OlderThan(d time.Duration) bool { return r == nil || r.of.Now().Sub(r.began).Abs() > d }

// Missed reports whether a node that was asked has not answered, not even with a refusal.
func (r *Round) Missed() bool { return r != nil && r.missed.Load() }

// list returns a node's list. Of the callers in one round only the first asks.
func (r *Round) list(ctx context.Context, node ident.PublicKey) (ledger.Summaries, error) {
	s := r.of
	l := s.listing(node)
	select {
	case l.asking <- struct{}{}:
		defer func() { <-l.asking }()
	case <-ctx.Done():
		return ledger.Summaries{}, ctx.Err()
	}
	s.mu.Lock()
	last, newest := *l, s.rounds
	s.mu.Unlock()
	isRecent := last.round > 0 && r.began.Sub(last.asked).Abs() < r.reuses
	if last.round < r.number && !isRecent {
		last.list, last.err = s.At(node).Summaries(ctx, last.list)
		s.keep(node, l, newest, last)
	}
	if refusal := (*rpc.Refusal)(nil); last.err != nil && !errors.As(last.err, &refusal) {
		r.missed.Store(true)
	}
	return last.list, last.err
}

func (s *Summaries) listing(node ident.PublicKey) *listing {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.nodes == nil {
		s.nodes = map[ident.PublicKey]*listing{}
	}
	if s.nodes[node] == nil {
		s.nodes[node] = &listing{asking: make(chan struct{}, 1), asked: s.Now().Round(0)}
	}
	return s.nodes[node]
}

// keep remembers an answer. Any peer can bring a vault whose members send the longest lists, so a list is
// kept only while as much room is left as it takes.
func (s *Summaries) keep(node ident.PublicKey, l *listing, round int64, answer listing) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l.round, l.asked, l.err = round, s.Now().Round(0), answer.err
	if answer.err != nil {
		return
	}
	if s.nodes[node] != l { // dropped meanwhile, and no longer counted
		l.list = answer.list
		return
	}
	s.size -= l.list.Len()
	if l.list = answer.list; 2*l.list.Len() > maxSummaries-s.size {
		l.list = ledger.Summaries{}
	}
	s.size += l.list.Len()
}
