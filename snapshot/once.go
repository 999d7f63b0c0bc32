package snapshot

import (
	"context"
	"fmt"

	"holdfast/internal/system/memory"
	"holdfast/seal"
)

// This file holds the rule that work on many snapshots costs what differs between them: each distinct part of a
// folder is visited once, with all that is below it. A small folder is one part.

// Once remembers what some work has made of each part. What it has had to drop is visited again.
// The zero value has the usual room.
type Once[V any] struct{ visits Memo[visitKey, *visit[V]] }

// NewOnce returns a Once that takes about so many bytes at most.
func NewOnce[V any](room int) *Once[V] {
	o := &Once[V]{}
	o.SetRoom(room)
	return o
}

// SetRoom says how many bytes it may take.
func (o *Once[V]) SetRoom(room int) { o.visits.Room = room }

// UsualRoom is the room of a Once or a Memo, under this process's budget.
func UsualRoom() int { return memory.Pick(2<<20, 6<<20, 48<<20) }

// Folder is a folder in a walk. The root's path is empty.
type Folder struct {
	Source Source
	Tree   seal.ChunkID
	Path   string
	Level  int
}

// PathOf returns the path of one of its nodes.
func (f Folder) PathOf(n *Node) string { return f.Path + "/" + string(n.Name) }

// Below returns one of its folders.
func (f Folder) Below(n *Node) Folder { return Folder{f.Source, n.Tree, f.PathOf(n), f.Level + 1} }

// Part is a tree object with nodes, in its place in a folder.
type Part struct {
	ID              seal.ChunkID
	IsFirst, IsLast bool
}

// IsWhole reports whether the folder has no other part.
func (p Part) IsWhole() bool { return p.IsFirst && p.IsLast }

// Job is the work on one folder. For each part in turn, either Recall succeeds or Visit is called.
type Job[V any] interface {
	// Setting names all that the result of the next part depends on besides the part itself, such as the path.
	Setting() string
	// Recall takes in an earlier result in place of a visit, and reports whether that still stands.
	Recall(ctx context.Context, p Part, v V) bool
	// Visit works on the nodes of a part, and enters its folders through the same Walker. It returns the result
	// and about how many bytes that takes, or Forget.
	Visit(ctx context.Context, p Part, nodes *DirReader) (v V, bulk int, err error)
}

// Forget is the bulk of a result that is not to be remembered.
const Forget = -1

type visitKey struct {
	Part
	setting string
}

// visit is a result, and what the checks of a walk need to know of the part that is then not read.
type visit[V any] struct {
	value       V
	first, last string // names; empty if it has none
	nodes       int64  // in it and below it
	levels      int    // of folders below it
}

const visitBulk = 160

// Walker is the walk of one snapshot. It refuses the same trees as a walk that reads every part.
type Walker[V any] struct {
	once        *Once[V]
	verb        string
	nodes, most int64
	deepest     int // level, since the part in hand was begun
	early       earlyTrees
}

// Walker begins a snapshot that may have so many nodes. The verb begins the errors of folders that cannot be read.
func (o *Once[V]) Walker(verb string, most int64) *Walker[V] {
	if o.visits.Room == 0 {
		o.visits.Room = UsualRoom()
	}
	return &Walker[V]{once: o, verb: verb, most: min(most, MaxCopied), early: earlyTrees{}}
}

// Knows reports whether a result is remembered for a folder of one part.
func (w *Walker[V]) Knows(tree seal.ChunkID, setting string) bool {
	_, ok := w.once.visits.Get(visitKey{Part{tree, true, true}, setting})
	return ok
}

// Dir has a job work on a folder. An error of the job is returned as it is.
func (w *Walker[V]) Dir(ctx context.Context, at Folder, job Job[V]) error {
	s := folderScan[V]{Walker: w, at: at, job: job}
	if at.Level > MaxDepth {
		return s.failed(fmt.Errorf("%w: %s", ErrTree, errDeepTree))
	}
	w.deepest = max(w.deepest, at.Level)
	parts, err := s.object(ctx, Part{at.Tree, true, true}, true)
	defer s.readAhead(ctx, s.unknownParts(parts))()
	for i := 0; i < len(parts) && err == nil; i++ {
		_, err = s.object(ctx, partAt(parts, i), false)
	}
	return err
}

func partAt(parts []seal.ChunkID, i int) Part { return Part{parts[i], i == 0, i == len(parts)-1} }

// folderScan is one call of Dir.
type folderScan[V any] struct {
	*Walker[V]
	at   Folder
	job  Job[V]
	last string // name
}

func (s *folderScan[V]) failed(err error) error {
	return fmt.Errorf("%s %q: %w", s.verb, s.at.Path, err)
}

// object recalls or visits a part. The folder's own object may list parts instead, which are returned.
func (s *folderScan[V]) object(ctx context.Context, p Part, mayList bool) (parts []seal.ChunkID, _ error) {
	if ctx.Err() != nil {
		return nil, s.failed(context.Cause(ctx))
	}
	key := visitKey{p, s.job.Setting()}
	early := s.early.take(p.ID)
	if s.recall(ctx, key) {
		return nil, nil
	}
	t, size, err := s.read(ctx, p.ID, early)
	switch {
	case err != nil:
		return nil, s.failed(err)
	case t.Kind == Nodes:
		return nil, s.visit(ctx, key, &DirReader{src: s.at.Source, level: s.at.Level, parts: []seal.ChunkID{p.ID}, nodes: t.Nodes, size: size})
	case !mayList:
		return nil, s.failed(fmt.Errorf("read directory %s: %w: a part without nodes", p.ID, ErrTree))
	case t.Kind != Parts:
		return nil, s.failed(fmt.Errorf("read directory %s: %w: not a directory", p.ID, ErrTree))
	}
	return t.Parts, nil
}

// recall leaves a part that breaks a limit in this place to a visit, which finds the fault.
func (s *folderScan[V]) recall(ctx context.Context, key visitKey) bool {
	v, ok := s.once.visits.Get(key)
	if !ok || !s.follows(v) || s.at.Level+v.levels > MaxDepth || s.nodes+v.nodes > s.most {
		return false
	}
	if !s.job.Recall(ctx, key.Part, v.value) {
		return false
	}
	s.last = max(s.last, v.last)
	s.nodes += v.nodes
	s.deepest = max(s.deepest, s.at.Level+v.levels)
	return true
}

func (s *folderScan[V]) follows(v *visit[V]) bool { return v.first == "" || v.first > s.last }

func (s *folderScan[V]) visit(ctx context.Context, key visitKey, d *DirReader) error {
	v := &visit[V]{}
	if n := len(d.nodes); n > 0 {
		v.first, v.last = string(d.nodes[0].Name), string(d.nodes[n-1].Name)
	}
	if !s.follows(v) {
		return s.failed(fmt.Errorf("read directory: %w: parts out of order", ErrTree))
	}
	s.last = max(s.last, v.last)
	before, outer := s.nodes, s.deepest
	s.nodes += int64(len(d.nodes))
	if s.nodes > s.most {
		return ErrManyNodes
	}
	s.deepest = s.at.Level
	end := s.readAhead(ctx, s.unknownFolders(d.nodes))
	value, bulk, err := s.job.Visit(ctx, key.Part, d)
	end()
	v.value, v.nodes, v.levels = value, s.nodes-before, s.deepest-s.at.Level
	s.deepest = max(s.deepest, outer)
	if err == nil && bulk != Forget {
		s.once.visits.Put(key, v, visitBulk+bulk+len(key.setting)+len(v.first)+len(v.last), v.nodes)
	}
	return err
}
