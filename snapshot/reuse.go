package snapshot

import (
	"context"
	"io"
	"slices"

	"holdfast/internal/ident"
	"holdfast/seal"
)

// This file holds the rule of how a commit refers to a tree that an earlier commit has stored, without looking at its chunks.
//
// Invariant: a commit may name a tree only if Renew has accepted its Needs, or each of its chunks has passed through
// the commit's Store.

// Store is the Sink of a commit, which also knows what earlier commits have stored.
type Store interface {
	Sink
	// Reuse reports whether a chunk is stored already, and if so makes the snapshot refer to its home.
	// Every chunk of a tree must have passed through File, Tree or a successful Reuse of the same Store, or lie in a
	// home that Keep has accepted.
	Reuse(kind seal.Kind, id seal.ChunkID) (Home, bool)
	// Keep is Reuse for all chunks for which an earlier Store of the same vault and device has named that home.
	Keep(Home) bool
}

// Home is where a Store has found a chunk. Only a Store looks into it.
type Home struct {
	Segment, Entry ident.CID
	IsOften        bool // the chunk was reused only because it is stored several times
}

// Needs is what a commit must refer to for some chunks.
type Needs struct {
	homes     []int32     // numbers of a Reuser
	fresh     []chunkName // whose homes are not known before their commit has ended
	isTooMany bool        // fresh was given up
	commit    int32       // the last one that refers to all of it
}

type chunkName struct {
	kind seal.Kind
	id   seal.ChunkID
}

// mostFresh bounds the chunks that Needs lists one by one. A tree with more is put together from its folders once more.
const mostFresh = 1 << 13

// Add takes in other needs, which the present commit refers to.
func (n *Needs) Add(more *Needs) {
	n.addHomes(more.homes...)
	n.isTooMany = n.isTooMany || more.isTooMany
	n.addFresh(more.fresh...)
}

func (n *Needs) addHomes(more ...int32) {
	if len(n.homes)+len(more) > cap(n.homes) {
		n.compact()
		n.homes = slices.Grow(n.homes, len(n.homes)+len(more))
	}
	n.homes = append(n.homes, more...)
}

func (n *Needs) compact() {
	slices.Sort(n.homes)
	n.homes = slices.Compact(n.homes)
}

func (n *Needs) addFresh(more ...chunkName) {
	if n.isTooMany || len(n.fresh)+len(more) > mostFresh {
		n.fresh, n.isTooMany = nil, true
		return
	}
	n.fresh = append(n.fresh, more...)
}

// Bulk returns about how many bytes it takes.
func (n *Needs) Bulk() int { return 64 + 4*cap(n.homes) + (len(seal.ChunkID{})+1)*cap(n.fresh) }

// Into returns a Sink that notes all that it stores. It is for one goroutine.
func (n *Needs) Into(to Sink) Sink { return noting{to, n} }

type noting struct {
	to    Sink
	needs *Needs
}

func (s noting) File(ctx context.Context, r io.Reader) (Content, error) {
	c, err := s.to.File(ctx, r)
	s.needs.addRows(c.Rows)
	return c, err
}

func (n *Needs) addRows(rows []byte) {
	for i := range len(rows) / RowSize {
		n.addFresh(chunkName{seal.KindData, RowAt(rows, i).ID})
	}
}

func (s noting) Tree(ctx context.Context, object []byte) (seal.ChunkID, error) {
	id, err := s.to.Tree(ctx, object)
	s.needs.addFresh(chunkName{seal.KindTree, id})
	return id, err
}

// Reuser serves one commit after another, all of one device into one vault. It is for one goroutine.
type Reuser struct {
	to      Store
	commit  int32
	numbers map[Home]int32
	homes   []numberedHome
}

type numberedHome struct {
	Home
	commit int32 // the last one that refers to it
}

// Begin turns to the next commit.
func (r *Reuser) Begin(to Store) {
	r.to = to
	r.commit++
}

// Finish is for needs that were gathered in the present commit, before they are remembered.
func (r *Reuser) Finish(n *Needs) {
	n.compact()
	n.commit = r.commit
}

// Renew makes the present commit refer to finished needs, and reports whether it could.
func (r *Reuser) Renew(n *Needs) bool {
	if n.commit == r.commit {
		return true
	}
	if n.isTooMany || slices.ContainsFunc(n.homes, func(home int32) bool { return !r.keep(home) }) {
		return false
	}
	var found Needs
	for _, chunk := range n.fresh {
		home, ok := r.find(chunk)
		if !ok {
			return false
		}
		found.addHomes(home)
	}
	n.addHomes(found.homes...)
	n.fresh = nil
	r.Finish(n)
	return true
}

// RenewRows is Renew for the needs of these rows alone, however many they are.
func (r *Reuser) RenewRows(n *Needs, rows []byte) bool {
	if r.Renew(n) {
		return true
	}
	var again Needs
	for i := range len(rows) / RowSize {
		home, ok := r.find(chunkName{seal.KindData, RowAt(rows, i).ID})
		if !ok {
			return false
		}
		again.addHomes(home)
	}
	r.Finish(&again)
	*n = again
	return true
}

// find is Store.Reuse.
func (r *Reuser) find(chunk chunkName) (number int32, ok bool) {
	home, ok := r.to.Reuse(chunk.kind, chunk.id)
	if !ok {
		return 0, false
	}
	number, isKnown := r.numbers[home]
	if !isKnown {
		if r.numbers == nil {
			r.numbers = map[Home]int32{}
		}
		number = int32(len(r.homes))
		r.numbers[home] = number
		r.homes = append(r.homes, numberedHome{Home: home})
	}
	r.homes[number].commit = r.commit
	return number, true
}

// keep is Store.Keep, once for each commit.
func (r *Reuser) keep(number int32) bool {
	home := &r.homes[number]
	if home.commit != r.commit && !r.to.Keep(home.Home) {
		return false
	}
	home.commit = r.commit
	return true
}
