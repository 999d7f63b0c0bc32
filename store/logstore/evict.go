package logstore

import (
	"errors"
	"slices"

	"holdfast/internal/ident"
)

// Evict erases the logs and stubs of a vault that the operator has evicted. The caller has erased its shards,
// and refuses its appends. Fences stay.
func (s *Store) Evict(vault ident.CID) (err error) {
	for _, l := range s.lanes(vault) {
		l.mu.Lock()
		for _, e := range slices.Backward(slices.Clone(l.entries)) {
			err = errors.Join(err, l.erase(e))
		}
		l.mu.Unlock()
	}
	return err
}

// erase removes a log's own file first, since the next start clears away the markers of a log that is gone.
func (l *lane) erase(e *entry) error {
	names := []string{e.fileName(), shedName(e.name), giverName(e.name, e.giver)}
	for _, c := range e.closings {
		names = append(names, closingName(e, c))
	}
	for _, name := range names {
		if err := l.remove(name); err != nil {
			return err
		}
	}
	l.set(e, entry{name: e.name})
	return nil
}
