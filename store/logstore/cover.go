package logstore

import (
	"cmp"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/store"
	"holdfast/store/logs"
)

// This file holds the only code that removes bytes of a log, besides Shed and Evict.
//
// SPEC: Log bytes leave a holder in one way: a shard there begins with all of them, and its segment is certified.

// Closing is a log, and a shard here that begins with all of its bytes.
type Closing struct {
	Log   logs.Name
	Shard store.Key
}

// change calls f with a log's entry, unless its lane is not here.
func (s *Store) change(vault ident.CID, n logs.Name, f func(l *lane, e *entry) error) error {
	l := s.lane(laneID{vault, n.Lane})
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return f(l, l.find(n))
}

func (e *entry) closingOn(shard store.Key) int {
	return slices.IndexFunc(e.closings, func(c closing) bool { return c.key(shard.Vault) == shard })
}

// Close notes durably that a shard begins with the first size bytes of a log, which the caller has checked. The log
// then grows no more. If it is longer by now, nothing is noted.
func (s *Store) Close(c Closing, size int64) error {
	return s.change(c.Shard.Vault, c.Log, func(l *lane, e *entry) error {
		if e.size == 0 || e.size != size || e.closingOn(c.Shard) >= 0 {
			return nil
		}
		next, to := closing{segment: c.Shard.Segment, index: c.Shard.Index}, *e
		if n := len(e.closings); n > 0 {
			next.serial = e.closings[n-1].serial + 1
		}
		if err := l.mark(l.path(closingName(e, next))); err != nil {
			return unwritable(err)
		}
		to.closings, to.digest = append(slices.Clip(e.closings), next), nil
		l.set(e, to)
		if pending := e.pending(); len(pending) > maxClosings {
			oldest := len(e.closings) - len(pending)
			if e.shed { // the first one's shard has the bytes
				oldest++
			}
			return l.forget(e, oldest)
		}
		return nil
	})
}

// Exempt reports whether this is the first attempt to close an uncovered log since the node started.
// Undo lets the next attempt count as the first, after one that has stored nothing.
func (s *Store) Exempt(vault ident.CID, n logs.Name) (first bool, undo func()) {
	_ = s.change(vault, n, func(_ *lane, e *entry) error {
		first = e.size > 0 && len(e.closings) == 0 && !e.exempted
		e.exempted = true
		return nil
	})
	return first, func() {
		_ = s.change(vault, n, func(_ *lane, e *entry) error {
			e.exempted = e.exempted && !first
			return nil
		})
	}
}

// Pending returns the closings of a vault whose segments are not known to be certified, each log's oldest first.
func (s *Store) Pending(vault ident.CID) (all []Closing) {
	s.eachActive(vault, func(e *entry) {
		for _, c := range e.pending() {
			all = append(all, Closing{e.name, c.key(vault)})
		}
	})
	slices.SortStableFunc(all, func(a, b Closing) int { return cmp.Or(a.Log.Lane.Compare(b.Log.Lane), a.Log.Compare(b.Log)) })
	return all
}

// Closings returns all closings of all vaults, stubs among them.
func (s *Store) Closings() (all []Closing) {
	for _, l := range s.lanes(ident.CID{}) {
		l.mu.Lock()
		for _, e := range l.entries {
			for _, c := range e.closings {
				all = append(all, Closing{e.name, c.key(l.id.vault)})
			}
		}
		l.mu.Unlock()
	}
	return all
}

// Cover makes a log the stub of a shard on which it was closed. The caller knows that the segment is certified,
// and keeps the shard on the shelf meanwhile. The stub is durable before the log's file goes.
func (s *Store) Cover(c Closing) error {
	return s.change(c.Shard.Vault, c.Log, func(l *lane, e *entry) error {
		i := e.closingOn(c.Shard)
		if i < 0 || e.closings[i].covers {
			return nil
		}
		before, to := *e, *e
		to.closings = slices.Clone(e.closings[i:])
		to.closings[0].covers, to.shed = true, false
		closed, stub := l.path(closingName(e, e.closings[i])), l.path(closingName(e, to.closings[0]))
		if err := l.root(); err != nil {
			return err
		}
		if err := linkguard.Rename(closed, stub); err != nil {
			return err
		}
		err := atomicfile.SyncDir(l.dir)
		if err == nil {
			err = l.remove(e.fileName())
		}
		if err != nil {
			return errors.Join(err, linkguard.Rename(stub, closed))
		}
		l.set(e, to)
		for _, older := range before.closings[:i] {
			err = errors.Join(err, l.remove(closingName(e, older)))
		}
		return errors.Join(err, l.remove(giverName(e.name, e.giver)), l.remove(shedName(e.name)))
	})
}

// Forget drops a closing whose shard is gone for good. A stub goes with it; a log's own file never does.
func (s *Store) Forget(c Closing) error {
	return s.change(c.Shard.Vault, c.Log, func(l *lane, e *entry) error {
		i := e.closingOn(c.Shard)
		if i < 0 || e.closings[i].covers && len(e.closings) > 1 {
			return nil // a later closing may still be certified
		}
		return l.forget(e, i)
	})
}

func (l *lane) forget(e *entry, i int) error {
	if err := l.remove(closingName(e, e.closings[i])); err != nil {
		return err
	}
	to := *e
	if to.closings = slices.Delete(slices.Clone(e.closings), i, i+1); e.closings[i].covers || e.shed && len(to.closings) == 0 {
		to = entry{name: e.name}
		_ = l.remove(shedName(e.name)) // the next start does that too
	}
	l.set(e, to)
	// The name may be used again, for other bytes: this marker must not come back then.
	return atomicfile.SyncDir(l.dir)
}
