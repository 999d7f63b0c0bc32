package logstore

import (
	"fmt"
	"path/filepath"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/store/logs"
)

// Fence ends the epochs of a lane up to one.
type Fence struct {
	Lane       ident.PublicKey
	Epoch      uint64
	Generation uint64 // of the owner's order; 0 where a device fences its own lane
	Enrolled   bool   // the lane is known to be that of a device
}

// Fence implements logs.Holder. An order below one that was shown before is refused with logs.ErrFenced.
func (s *Store) Fence(vault ident.CID, f Fence) error {
	l, err := s.ensureLane(laneID{vault, f.Lane}, f.Enrolled)
	if err != nil {
		return err
	}
	v := l.vault
	v.fencing.Lock()
	defer v.fencing.Unlock()
	// SPEC: whose generation is not below that of any order that the node has seen for the vault
	if f.Generation != 0 && f.Generation < v.generation {
		return fmt.Errorf("%w: generation %d is known here", logs.ErrFenced, v.generation)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.raise(filepath.Dir(l.dir), orderPrefix, &v.generation, f.Generation); err != nil {
		return unwritable(err)
	}
	return unwritable(l.raise(l.dir, fencePrefix, &l.fenced, f.Epoch))
}

// raise makes a number durable that never falls. Its marker is made before the one of the lower number goes.
func (l *lane) raise(dir, prefix string, number *uint64, to uint64) error {
	if to <= *number {
		return l.root()
	}
	if err := l.mark(filepath.Join(dir, numberName(prefix, to))); err != nil {
		return err
	}
	_ = linkguard.Remove(filepath.Join(dir, numberName(prefix, *number))) // the highest counts
	*number = to
	return nil
}

// Fenced returns the highest epoch of a lane that has ended here.
func (s *Store) Fenced(vault ident.CID, key ident.PublicKey) uint64 {
	l := s.lane(laneID{vault, key})
	if l == nil {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.fenced
}
