package snapshot

import (
	"context"
	"sync"

	"holdfast/internal/system/memory"
	"holdfast/seal"
)

// This file has a Walker fetch and parse the tree objects that it needs next, while its job works on the present one.
//
// Invariant: reading ahead changes no result. An object or an error counts only when the walk reaches it, and no read
// outlasts the folder that has asked for it.

// aheadInFolder is how many objects of one folder are read before their turn.
const aheadInFolder = 4

// aheadInWalk is that limit for all the folders that a walk is in.
func aheadInWalk() int { return memory.Pick(2, 8, 32) }

// foreseeing is a Job that knows which folders it will enter.
type foreseeing interface {
	// readsAhead is false if the job may pass over objects that the walker does not know.
	readsAhead() bool
	// settingBelow returns the Setting with which the job for a subfolder begins. It reports whether there will be one.
	settingBelow(n *Node) (setting string, enters bool)
}

// earlyTree is the result of readTree, once done is closed.
type earlyTree struct {
	queue *treeQueue
	done  chan struct{}
	tree  Tree
	size  int
	err   error
}

// earlyTrees are the objects whose reading has begun, and that the walk has not reached.
type earlyTrees map[seal.ChunkID]*earlyTree

// take returns nil if an object was not read ahead. Otherwise the next one of its folder is begun.
func (all earlyTrees) take(id seal.ChunkID) *earlyTree {
	e := all[id]
	if e != nil {
		delete(all, id)
		e.queue.begun--
		e.queue.advance()
	}
	return e
}

// treeQueue is the objects that one folder is going to need, in their order.
type treeQueue struct {
	early   earlyTrees
	waiting []seal.ChunkID
	begun   int // of early
	read    func(seal.ChunkID, *earlyTree)
}

func (q *treeQueue) advance() {
	for len(q.waiting) > 0 && q.begun < aheadInFolder && len(q.early) < aheadInWalk() {
		id := q.waiting[0]
		q.waiting = q.waiting[1:]
		if q.early[id] == nil {
			q.early[id] = &earlyTree{queue: q, done: make(chan struct{})}
			q.begun++
			q.read(id, q.early[id])
		}
	}
}

// readAhead begins to read some objects. End stops and awaits the reads, and drops what was not taken.
func (s *folderScan[V]) readAhead(ctx context.Context, ids []seal.ChunkID) (end func()) {
	if len(ids) < 2 { // the walk would only wait for it
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var reads sync.WaitGroup
	q := &treeQueue{early: s.early, waiting: ids}
	q.read = func(id seal.ChunkID, e *earlyTree) {
		reads.Go(func() {
			defer close(e.done)
			e.tree, e.size, e.err = readTree(ctx, s.at.Source, id)
		})
	}
	q.advance()
	return func() {
		cancel()
		reads.Wait()
		for id, e := range s.early {
			if e.queue == q {
				delete(s.early, id)
			}
		}
	}
}

// foresight returns nil if nothing is read ahead in this folder. Deep folders keep as little as they can.
func (s *folderScan[V]) foresight() foreseeing {
	job, ok := s.job.(foreseeing)
	if !ok || s.at.Level > deepLevel || !job.readsAhead() {
		return nil
	}
	return job
}

// unknownFolders returns the distinct trees of those subfolders among some nodes that cannot be recalled.
func (s *folderScan[V]) unknownFolders(nodes []Node) (ids []seal.ChunkID) {
	job := s.foresight()
	if job == nil {
		return nil
	}
	listed := map[seal.ChunkID]bool{}
	for i := range nodes {
		n := &nodes[i]
		if n.Type != Dir || listed[n.Tree] {
			continue
		}
		if setting, enters := job.settingBelow(n); enters && !s.Knows(n.Tree, setting) {
			listed[n.Tree] = true
			ids = append(ids, n.Tree)
		}
	}
	return ids
}

// unknownParts returns those parts of the folder that cannot be recalled, if the job's setting stays as it is.
func (s *folderScan[V]) unknownParts(parts []seal.ChunkID) (ids []seal.ChunkID) {
	if len(parts) == 0 || s.foresight() == nil {
		return nil
	}
	setting := s.job.Setting()
	for i := range parts {
		if _, isKnown := s.once.visits.Get(visitKey{partAt(parts, i), setting}); !isKnown {
			ids = append(ids, parts[i])
		}
	}
	return ids
}

// read is readTree for an object that may have been read ahead. Early is nil if it was not.
func (s *folderScan[V]) read(ctx context.Context, id seal.ChunkID, early *earlyTree) (Tree, int, error) {
	if early == nil {
		return readTree(ctx, s.at.Source, id)
	}
	<-early.done // the read ends with the context of the walk
	return early.tree, early.size, early.err
}
