package disk

import (
	"fmt"
	"sync"
	"time"

	"holdfast/store"
)

// space keeps the books: shards that are here, shards on the way in, what is in the
// trash, and what lies in quarantine, which takes space as well until the operator
// has removed it.
type space struct {
	mu          sync.Mutex
	capacity    int64
	used        int64
	reserved    int64
	quarantined int64
	trashed     int64
	shards      int64
	looked      time.Time // into the quarantine
}

// resize changes how much the shelf may use.
func (s *space) resize(capacity int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.capacity = capacity
}

// reserve sets space aside for a shard on the way in: of what the shelf may use, and of what
// the file system has.
func (s *space) reserve(size int64, room, beside func() int64) error {
	taken := int64(0)
	if beside != nil {
		taken = beside()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if size > s.capacity-s.used-s.reserved-s.quarantined-s.trashed-taken {
		return store.ErrFull
	}
	// What others on their way have written already counts twice: for a moment, and on the safe side.
	if room != nil && size > room()-s.reserved {
		return fmt.Errorf("%w: the rest of the disk is reserved for the ledgers", store.ErrFull)
	}
	s.reserved += size
	return nil
}

func (s *space) release(size int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reserved -= size
}

// add counts a shard that is here, remove one that is not any more.
func (s *space) add(size int64) { s.change(size, 1) }

func (s *space) remove(size int64) { s.change(-size, -1) }

func (s *space) change(size, shards int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used += size
	s.shards += shards
}

// clear forgets the shards that are here, to count them again.
func (s *space) clear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used, s.shards = 0, 0
}

func (s *space) quarantine(size int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.quarantined += size
}

// recount takes over what size finds in the quarantine, if there was anything and that is
// some time ago.
func (s *space) recount(now time.Time, size func() (int64, error)) {
	s.mu.Lock()
	due := s.quarantined > 0 && now.Sub(s.looked).Abs() >= lookAside
	if due {
		s.looked = now
	}
	s.mu.Unlock()
	if !due {
		return
	}
	if n, err := size(); err == nil {
		s.mu.Lock()
		s.quarantined = n
		s.mu.Unlock()
	}
}

// trash counts bytes that came into the trash, or with a negative number left it.
func (s *space) trash(size int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.trashed += size
}

func (s *space) usage() store.Usage {
	s.mu.Lock()
	defer s.mu.Unlock()
	return store.Usage{Capacity: s.capacity, Used: s.used + s.quarantined + s.trashed, Shards: s.shards, Trashed: s.trashed, Damaged: s.quarantined}
}
