package backuprun

import (
	"context"
	"hash/fnv"
	"sync"

	"holdfast/seal"
	"holdfast/snapshot"
)

// contentSums tells the census which files have the same content. Rows that fit into a node give the same sum
// in a chunk list, since snapshots have files with pieces in both forms. It is safe for concurrent use.
type contentSums struct {
	mu     sync.Mutex
	listed map[seal.ChunkID]uint64 // by chunk list
}

func sumOf(rows []byte) uint64 {
	sum := fnv.New64a() // of keyed hashes
	sum.Write(rows)
	return sum.Sum64()
}

// onlyList returns the chunk list of a file that has exactly one.
func onlyList(n *snapshot.Node) (id seal.ChunkID, hasOne bool) {
	if len(n.List) != snapshot.ListRowSize {
		return id, false
	}
	return n.Lists()[0], true
}

// note takes in the rows of a file.
func (s *contentSums) note(n *snapshot.Node, rows []byte) {
	id, hasOne := onlyList(n)
	if !hasOne || len(rows) > snapshot.MaxRows*snapshot.RowSize {
		return
	}
	sum := sumOf(rows)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.listed == nil {
		s.listed = map[seal.ChunkID]uint64{}
	}
	s.listed[id] = sum
}

// read takes in the rows of a file in a snapshot. One whose list cannot be read counts as changed.
func (s *contentSums) read(ctx context.Context, src snapshot.Source, n *snapshot.Node) {
	if _, hasOne := onlyList(n); !hasOne {
		return
	}
	_ = snapshot.Rows(ctx, src, n, func(rows []byte) error {
		s.note(n, rows)
		return nil
	})
}

// of returns the sum of a file, after note or read.
func (s *contentSums) of(n *snapshot.Node) uint64 {
	if len(n.List) == 0 {
		return sumOf(n.Content)
	}
	id, hasOne := onlyList(n)
	s.mu.Lock()
	defer s.mu.Unlock()
	if sum, found := s.listed[id]; hasOne && found {
		return sum
	}
	return sumOf(n.List)
}
