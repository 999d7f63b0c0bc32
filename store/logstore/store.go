package logstore

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/directio"
	"holdfast/internal/system/linkguard"
	"holdfast/store"
)

// Config is what a Store needs.
type Config struct {
	Dir    string // made with the first log; its parent never is
	Shards interface {
		Open(ctx context.Context, key store.Key) (store.Shard, error)
	}
	Listed func(vault ident.CID) bool // by the operator
	Now    func() time.Time

	// Stopwatch measures the silence of writers; nil is time.Now. Their leases run in real time, whatever Now says.
	Stopwatch func() time.Time

	// GapWait is how long an append waits for one that it has overtaken.
	GapWait time.Duration

	// Charge is told of every change in what the logs take, also during Open. Copies and folders are charged to the
	// zero device. It must not call the Store.
	Charge func(vault ident.CID, device ident.PublicKey, change Load)
}

// Load counts files that take space, and their bytes.
type Load struct{ Files, Bytes int64 }

func (l Load) plus(o Load) Load { return Load{l.Files + o.Files, l.Bytes + o.Bytes} }

func (l Load) minus(o Load) Load { return Load{l.Files - o.Files, l.Bytes - o.Bytes} }

// Store is the logs of all vaults. It is safe for concurrent use, and keeps no file open between calls.
// Locks are taken in the order vault.fencing, lane.mu, Store.mu.
type Store struct {
	config  Config
	limits  limits
	buffers directio.Pool
	opened  time.Time // by the Stopwatch

	mu        sync.Mutex
	vaults    map[ident.CID]*vault
	stubs     map[store.Key]int // how many name each shard
	heard     map[laneID]time.Time
	entries   int
	hashed    int // logs that have a digest
	uncovered Load
	unclosed  int64
}

// vault is one vault's folder. Store.mu guards all of it but the generation.
type vault struct {
	lanes    map[ident.PublicKey]*lane
	given    map[ident.PublicKey]Load // uncovered copies, by the operator that has handed them over
	entries  int
	active   int // see entry.active
	unclosed int64

	fencing    sync.Mutex
	generation uint64 // the highest of any order
}

type laneID struct {
	vault ident.CID
	key   ident.PublicKey
}

// Vaults lists the vaults that have an uncovered log, or a closed one that waits for its segment.
func (s *Store) Vaults() (ids []ident.CID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, v := range s.vaults {
		if v.active > 0 {
			ids = append(ids, id)
		}
	}
	return ids
}

// Total returns the uncovered logs of all vaults.
func (s *Store) Total() Load {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.uncovered
}

// Unclosed returns the appended bytes that are in no shard yet: of a vault, and of all. Copies do not count.
func (s *Store) Unclosed(id ident.CID) (own, all int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if v := s.vaults[id]; v != nil {
		own = v.unclosed
	}
	return own, s.unclosed
}

// AllUnclosed is Unclosed for all vaults alone.
func (s *Store) AllUnclosed() int64 {
	_, all := s.Unclosed(ident.CID{})
	return all
}

// HasStub reports whether a shard is all that is left here of some log.
func (s *Store) HasStub(key store.Key) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stubs[key] > 0
}

// lane returns nil if there is none. A lane is never forgotten, since its fence must last.
func (s *Store) lane(id laneID) *lane {
	s.mu.Lock()
	defer s.mu.Unlock()
	if v := s.vaults[id.vault]; v != nil {
		return v.lanes[id.key]
	}
	return nil
}

// lanes returns those of a vault, or all for the zero CID.
func (s *Store) lanes(id ident.CID) (all []*lane) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for one, v := range s.vaults {
		if one == id || !id.Defined() {
			all = slices.AppendSeq(all, maps.Values(v.lanes))
		}
	}
	return all
}

// ensureLane finds a lane or enters it. Enrolled says that the vault's owner has named its device.
func (s *Store) ensureLane(id laneID, enrolled bool) (*lane, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if v := s.vaults[id.vault]; v != nil && v.lanes[id.key] != nil {
		return v.lanes[id.key], nil
	}
	if err := s.roomForLane(id.vault, enrolled); err != nil {
		return nil, err
	}
	return s.addLane(id), nil
}

// addLane makes no folder. The caller holds the lock.
func (s *Store) addLane(id laneID) *lane {
	v := s.vaults[id.vault]
	if v == nil {
		v = &vault{lanes: map[ident.PublicKey]*lane{}, given: map[ident.PublicKey]Load{}}
		s.vaults[id.vault] = v
	}
	l := &lane{store: s, vault: v, id: id, dir: filepath.Join(s.config.Dir, id.vault.Hex(), keyName(id.key)), active: map[*entry]bool{}}
	v.lanes[id.key] = l
	v.entries, s.entries = v.entries+1, s.entries+1
	s.config.Charge(id.vault, ident.PublicKey{}, Load{Files: 1})
	return l
}

// touch makes an empty file. Flushing its folder makes it durable.
func touch(path string) error {
	f, err := linkguard.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("make marker: %w", err)
	}
	return f.Close()
}
