package offline

import (
	"context"
	"errors"
	"slices"

	"holdfast/internal/system/memory"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
)

// Source is a snapshot.Source over the disks. What it cannot read is object.ErrLost: waiting does not help.
// The caller closes it.
type Source struct {
	*object.Reader
	v      *Vault
	prefer *preference
}

// cachedSegments is one less than over a network, which leaves memory for mending: reading a disk again is cheap.
const cachedSegments = 3

// Read opens the vault's chunks. Count is for progress bars; it may be nil.
func (v *Vault) Read(count *object.Counters) *Source { return v.read(v.preferred.Load(), count) }

// ReadSnapshot is Read for one snapshot. It takes each chunk from where AddNeeds has planned it.
func (v *Vault) ReadSnapshot(snap catalog.Snapshot, count *object.Counters) *Source {
	return v.read(v.preferenceFor(snap), count)
}

func (v *Vault) read(prefer *preference, count *object.Counters) *Source {
	cfg := v.readerConfig(v.content, count)
	cfg.Places, cfg.Rest = prefer.places, v.chunks.more
	cfg.CacheSegments = memory.Pick(1, 2, cachedSegments)
	cfg.Spool = object.NewSpool(v.cfg.Scratch)
	return &Source{object.NewReader(cfg), v, prefer}
}

// SnapshotsOf tells a restorer.Restorer which backups a tree is of, so that it deletes nothing that was left out.
func (s *Source) SnapshotsOf(root seal.ChunkID) (all []snapshot.Snapshot) {
	for _, i := range s.v.byRoot[root] {
		all = append(all, s.v.Snapshots[i].Info)
	}
	return all
}

// Tree implements snapshot.Source.
func (s *Source) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	p, err := s.Reader.Tree(ctx, id)
	return p, s.explain(ctx, err, seal.KindTree, id)
}

// Chunks implements snapshot.Source.
func (s *Source) Chunks(ctx context.Context, rows []byte, f func(i int, plain []byte) error) error {
	next := 0
	err := s.Reader.Chunks(ctx, rows, func(i int, plain []byte) error {
		next = i + 1
		return f(i, plain)
	})
	if err == nil || next >= len(rows)/snapshot.RowSize {
		return err
	}
	return s.explain(ctx, err, seal.KindData, snapshot.RowAt(rows, next).ID)
}

// errLost has one short text for all the ways in which a chunk fails: it is printed for every file.
type errLost struct{}

func (errLost) Error() string { return "these disks have too few readable pieces of it" }
func (errLost) Unwrap() error { return object.ErrLost }

func isLost(err error) bool {
	return slices.ContainsFunc([]error{object.ErrLost, object.ErrOutOfReach, object.ErrUnreadable, object.ErrUnknownChunk},
		func(e error) bool { return errors.Is(err, e) })
}

// explain notes which segments a chunk that failed is in.
func (s *Source) explain(ctx context.Context, err error, kind seal.Kind, id seal.ChunkID) error {
	switch {
	case !isLost(err):
		return err
	case ctx.Err() != nil:
		return context.Cause(ctx)
	}
	places, _ := s.v.chunks.x.Places(kind, id) // they only add to the advice
	s.v.short.addChunk(places)
	return errLost{}
}
