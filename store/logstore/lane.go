package logstore

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/store/logs"
)

// lane is one lane's folder. Its lock is held across a write and its flush, which orders appends, fences and listings.
type lane struct {
	store *Store
	vault *vault
	id    laneID
	dir   string
	own   Load // uncovered, without copies; guarded by Store.mu

	backlog backlog

	mu      sync.Mutex
	entries []*entry // in the order of their names
	active  map[*entry]bool
	fenced  uint64
	guarded bool // this process has flushed the guard; see guard.go
	rooted  bool // this process has flushed the folder and those above it; a killed one may not have

	abandoned uint64 // the highest epoch that takes no new bytes; see Abandon
}

// entry is a log, or its stub. One of size 0 is neither, and is not kept.
type entry struct {
	name          logs.Name
	size, written int64
	layout        logs.Layout
	digest        *digest         // nil unless the log may be closed in place
	giver         ident.PublicKey // of an uncovered copy
	closings      []closing       // the oldest first; of a stub, the first is the one that covers it
	exempted      bool            // see Exempt
	shed          bool            // see Shed
}

func (e *entry) fileName() string { return e.layout.FileName(e.name) }

// mayGrow is false from the moment at which a shard may begin with the log.
func (e *entry) mayGrow() bool { return len(e.closings) == 0 && e.layout.Final == 0 }

func (e *entry) covered() bool { return len(e.closings) > 0 && e.closings[0].covers }

// pending returns the closings whose segments are not known to be certified.
func (e *entry) pending() []closing {
	if e.covered() {
		return e.closings[1:]
	}
	return e.closings
}

// active reports whether a commit may still change the entry.
func (e *entry) active() bool { return e.load().Files > 0 || len(e.pending()) > 0 }

func (e *entry) load() Load {
	if e.size == 0 || e.covered() {
		return Load{}
	}
	if e.shed {
		return Load{Files: 1}
	}
	return Load{1, e.size}
}

func (e *entry) file() logs.File {
	return logs.File{Name: e.name, Size: e.size, Written: e.written, Covered: e.covered()}
}

func (l *lane) search(n logs.Name) (int, bool) {
	return slices.BinarySearchFunc(l.entries, n, func(e *entry, n logs.Name) int { return e.name.Compare(n) })
}

// find returns an entry, which is empty if there is no such log.
func (l *lane) find(n logs.Name) *entry {
	if i, found := l.search(n); found {
		return l.entries[i]
	}
	return &entry{name: n}
}

// set is the only way in which an entry changes: it keeps the lists and all sums right.
func (l *lane) set(e *entry, to entry) {
	s := l.store
	s.mu.Lock()
	defer s.mu.Unlock()
	change := to.load().minus(e.load())
	l.count(e, -1)
	*e = to
	l.count(e, 1)
	switch i, found := l.search(e.name); {
	case found && e.size == 0:
		l.entries = slices.Delete(l.entries, i, i+1)
	case !found && e.size > 0:
		l.entries = slices.Insert(l.entries, i, e)
	}
	if delete(l.active, e); e.active() {
		l.active[e] = true
	}
	payer := e.name.Lane
	if e.name.Copy != 0 {
		payer = ident.PublicKey{}
	}
	s.config.Charge(l.id.vault, payer, change)
}

// count adds an entry to the sums, or with -1 takes it out. The caller holds Store.mu.
func (l *lane) count(e *entry, sign int) {
	if e.size == 0 {
		return
	}
	s, v := l.store, l.vault
	load := Load{int64(sign) * e.load().Files, int64(sign) * e.load().Bytes}
	s.entries, v.entries, s.uncovered = s.entries+sign, v.entries+sign, s.uncovered.plus(load)
	if e.active() {
		v.active += sign
	}
	if e.digest != nil {
		s.hashed += sign
	}
	if len(e.closings) == 0 && e.name.Copy == 0 { // no append waits for the close of a copy
		s.unclosed, v.unclosed = s.unclosed+load.Bytes, v.unclosed+load.Bytes
	}
	if e.name.Copy == 0 {
		l.own = l.own.plus(load)
	} else if v.given[e.giver] = v.given[e.giver].plus(load); v.given[e.giver] == (Load{}) {
		delete(v.given, e.giver)
	}
	if e.inShard() {
		key := e.closings[0].key(l.id.vault)
		if s.stubs[key] += sign; s.stubs[key] == 0 {
			delete(s.stubs, key)
		}
	}
}

func (l *lane) path(name string) string { return filepath.Join(l.dir, name) }

// root makes the lane's folder and what is in it durable, once. It makes nothing above Config.Dir, where
// the volume may be missing.
func (l *lane) root() error {
	if l.rooted {
		return nil
	}
	for _, dir := range []string{l.store.config.Dir, filepath.Dir(l.dir), l.dir} {
		if err := linkguard.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		if err := atomicfile.SyncDir(filepath.Dir(dir)); err != nil {
			return err
		}
	}
	err := atomicfile.SyncDir(l.dir)
	l.rooted = err == nil
	return err
}

// mark makes an empty file durably.
func (l *lane) mark(path string) error {
	if err := l.root(); err != nil {
		return err
	}
	if err := touch(path); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(path))
}

// remove takes a file away that need not be there. A crash may bring it back.
func (l *lane) remove(name string) error {
	if err := linkguard.Remove(l.path(name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
