package cli

import (
	"maps"
	"slices"
	"sync"

	"holdfast/internal/ident"
)

// Stored is the vaults in which a command has stored data that their off-site copies have not followed yet.
// It is safe for concurrent use. Nil notes nothing.
type Stored struct {
	mu     sync.Mutex
	vaults map[ident.CID]bool
}

// Add notes a vault.
func (s *Stored) Add(vault ident.CID) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.vaults == nil {
		s.vaults = map[ident.CID]bool{}
	}
	s.vaults[vault] = true
}

// Followed is called before a vault's copies are updated.
func (s *Stored) Followed(vault ident.CID) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.vaults, vault)
}

// Take returns the vaults, and forgets them.
func (s *Stored) Take() []ident.CID {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	defer clear(s.vaults)
	return slices.SortedFunc(maps.Keys(s.vaults), ident.CID.Compare)
}
