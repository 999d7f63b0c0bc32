package logstore

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/store/logs"
)

// Tail is the end of what a lane has appended here: the logs of its last epoch that follow its last stub.
// A commit has taken in or cut off all earlier ones.
type Tail struct {
	Lane      ident.PublicKey
	Epoch     uint64
	Files     []logs.File   // in ascending order; never empty
	Silent    time.Duration // since the writer was heard, or else since the Store was opened
	Abandoned bool          // its files grow no more
}

// Written returns when a file of the tail last grew.
func (t Tail) Written() time.Time {
	var last int64
	for _, f := range t.Files {
		last = max(last, f.Written)
	}
	return time.UnixMilli(last)
}

// Tails returns those of a vault's lanes that have one.
func (s *Store) Tails(vault ident.CID) (all []Tail) {
	for _, l := range s.lanes(vault) {
		l.mu.Lock()
		t := l.tail()
		l.mu.Unlock()
		if len(t.Files) > 0 {
			all = append(all, t)
		}
	}
	return all
}

func (l *lane) tail() Tail {
	t := Tail{Lane: l.id.key, Silent: l.store.stopwatch().Sub(l.store.opened)}
	if silent := l.store.silent(l.id); silent >= 0 {
		t.Silent = time.Duration(silent) * time.Millisecond
	}
	for _, e := range slices.Backward(l.entries) {
		if e.name.Copy != 0 {
			continue
		}
		if e.covered() || e.name.Epoch < t.Epoch {
			break
		}
		t.Epoch, t.Files = e.name.Epoch, append(t.Files, e.file())
	}
	slices.Reverse(t.Files)
	t.Abandoned = t.Epoch <= l.abandoned
	return t
}

// Abandon refuses, durably, all new bytes of the epochs up to that of a tail. It returns the tail as it then is, and
// false if a commit or a new epoch has come first. It is no fence: a writer that meets fences takes itself for replaced.
func (s *Store) Abandon(vault ident.CID, t Tail) (_ Tail, ok bool, _ error) {
	l := s.lane(laneID{vault, t.Lane})
	if l == nil {
		return Tail{}, false, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tail().Epoch != t.Epoch {
		return Tail{}, false, nil
	}
	if err := l.raise(l.dir, abandonedPrefix, &l.abandoned, t.Epoch); err != nil {
		return Tail{}, false, unwritable(err)
	}
	return l.tail(), true, nil
}
