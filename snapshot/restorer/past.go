package restorer

import (
	"context"
	"iter"
	"slices"
	"time"

	"holdfast/seal"
	"holdfast/snapshot"
)

// This file holds the search of the states that came before the one that is restored. It only finds nodes: saved.go
// compares their content.

// mostStates bounds how many earlier states one pass opens.
//
// SPEC: One pass opens at most 32 earlier snapshots or states.
const mostStates = 32

// State is an earlier snapshot, or an earlier state of a bucket, that is open for reading.
type State struct {
	Source snapshot.Source
	Root   seal.ChunkID
	Close  func()
}

// Past is what came before one snapshot. It opens nothing until a file differs. It remembers its findings, so a dry
// run and the passes after it decide alike. The passes run one after another, and only their walks use it.
type Past struct {
	// candidates yields the states that are worth a look, the likeliest first. It may repeat them.
	candidates func(context.Context, sought) iter.Seq[*pastState]

	opened   []*pastState
	useful   []*pastState // those that had an earlier file of this pass, the last one first
	findings map[finding]origin
}

// sought is something in the target. Its dates say where to look, and may be zero.
type sought struct {
	path     string    // in the snapshot
	modified time.Time // a restore gives it the date that it had in the snapshot
	written  time.Time // its ctime: when a restore wrote it
	visited  time.Time // its folder's ctime: when a restore was last there
	wanted   time.Time // the date of the version that is to be restored
}

// pastState is a State that is opened when it is first needed.
type pastState struct {
	open   func(context.Context) (State, error)
	tried  bool
	cursor *treeCursor // nil unless it is open
	close  func()
}

// has reports whether an earlier state has a node at a path that matches. It offers each content once.
func (p *Past) has(ctx context.Context, item sought, matches func(snapshot.Source, *snapshot.Node) bool) bool {
	asked, offered := map[*pastState]bool{}, map[[32]byte]bool{}
	isIn := func(s *pastState) bool {
		if asked[s] {
			return false
		}
		asked[s] = true
		n := p.nodeIn(ctx, s, item.path)
		if n == nil || offered[n.Body()] {
			return false
		}
		offered[n.Body()] = true
		return matches(s.cursor.src, n)
	}
	if i := slices.IndexFunc(p.useful, isIn); i >= 0 { // most files of a mirror are of one state
		p.prefer(p.useful[i])
		return true
	}
	for s := range p.candidates(ctx, item) {
		if isIn(s) {
			p.prefer(s)
			return true
		}
	}
	return false
}

func (p *Past) prefer(s *pastState) {
	others := slices.DeleteFunc(p.useful, func(other *pastState) bool { return other == s })
	p.useful = slices.Insert(others, 0, s)
}

// nodeIn returns what a state has at a path. It is nil if there is nothing, or if that cannot be found out.
func (p *Past) nodeIn(ctx context.Context, s *pastState, path string) *snapshot.Node {
	if !s.tried && len(p.opened) < mostStates && ctx.Err() == nil {
		s.tried = true
		p.opened = append(p.opened, s)
		if state, err := s.open(ctx); err == nil {
			s.cursor = &treeCursor{src: state.Source, root: state.Root}
			s.close = state.Close
		}
	}
	if s.cursor == nil {
		return nil
	}
	return s.cursor.find(ctx, path)
}

// endPass closes the states. The Past may be nil.
func (p *Past) endPass() {
	if p == nil {
		return
	}
	for _, s := range p.opened {
		if s.cursor != nil {
			s.close()
		}
		*s = pastState{open: s.open}
	}
	p.opened, p.useful = nil, nil
}
