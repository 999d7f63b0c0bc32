package accesskeys

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// Set is the keys of one file. It never changes, and callers must not change the keys that it returns.
// The zero value is empty.
type Set struct {
	keys []Key
	// index has both names and IDs, so that either is enough to tell which key to remove.
	index map[string]*Key
}

// NewSet checks keys. The error is ErrInvalid or ErrExists.
func NewSet(keys ...Key) (*Set, error) {
	s := &Set{keys: slices.Clone(keys), index: make(map[string]*Key, 2*len(keys))}
	for i := range s.keys {
		k := &s.keys[i]
		if err := k.check(); err != nil {
			return nil, err
		}
		if s.index[k.Name] != nil {
			return nil, fmt.Errorf("the name %s is %w", k.Name, ErrExists)
		}
		if other := s.index[k.ID]; other != nil {
			return nil, fmt.Errorf("the ID %s is %w by the key %s", k.ID, ErrExists, other.Name)
		}
		s.index[k.Name], s.index[k.ID] = k, k
	}
	return s, nil
}

// All returns the keys in the order in which they were added.
func (s *Set) All() []Key { return slices.Clone(s.keys) }

// Sum returns a hash of the keys, their rights and their revocations. It lets guesses of a secret be tested, so it is secret too.
func (s *Set) Sum() [sha256.Size]byte {
	text, _ := encode(s) // the sets that are too large for a file share one hash
	return sha256.Sum256(text)
}

// Find returns the key with a name or an ID. The error is ErrNotFound.
func (s *Set) Find(nameOrID string) (*Key, error) {
	if k := s.index[nameOrID]; k != nil {
		return k, nil
	}
	return nil, fmt.Errorf("%.60q: %w", nameOrID, ErrNotFound)
}

// ByID finds a stored key.
func (s *Set) ByID(id string) (*Key, bool) {
	if k := s.index[id]; k != nil && k.ID == id {
		return k, true
	}
	return nil, false
}

// ByName finds a key.
func (s *Set) ByName(name string) (*Key, bool) {
	if k := s.index[name]; k != nil && k.Name == name {
		return k, true
	}
	return nil, false
}

// Secret returns the secret of the stored or derived key with an ID. Only Signer says whether that key works now.
func (s *Set) Secret(id string) (string, bool) {
	if k, ok := s.ByID(id); ok {
		return k.Secret, true
	}
	if k, _ := s.derived(id); k != nil {
		return k.Secret, true
	}
	return "", false
}
