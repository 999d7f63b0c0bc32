package object

import (
	"cmp"
	"context"
	"os"
	"sync"
	"sync/atomic"

	"holdfast/internal/ident"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/memory"
	"holdfast/seal"
)

// Spool holds copies of segments until its last user has closed it. It is safe for concurrent use. A nil one holds nothing.
type Spool struct {
	dir      string
	allow    func(dir string, n int64) error
	most     int   // copies; each has an open file and up to 200 KiB of memory
	idleRoom int64 // bytes of copies that no reader has claimed
	passed   atomic.Int64

	mu      sync.Mutex
	users   int
	shared  bool
	refuses bool // the disk was needed for something else
	copies  map[ident.CID]*SpooledCopy
	rent    map[ident.CID]int64 // what has been read of other segments, by Want.Cost
	tick    uint64
}

// NewSpool returns a spool for one user, with its files in a folder; empty is the system's folder for temporary files.
// It creates nothing yet.
func NewSpool(dir string) *Spool {
	return &Spool{
		dir: cmp.Or(dir, os.TempDir()), allow: diskspace.Allow, most: memory.Pick(96, 192, 512), idleRoom: idleRoom,
		users: 1, copies: map[ident.CID]*SpooledCopy{}, rent: map[ident.CID]int64{},
	}
}

// Share adds a user, who closes the spool too.
func (s *Spool) Share() *Spool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.users, s.shared = s.users+1, true
	return s
}

// IsShared reports whether the spool serves the readers of several snapshots.
func (s *Spool) IsShared() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.shared
}

// Close ends one user's use. The last one removes the files.
func (s *Spool) Close() {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.users--
	if s.users <= 0 {
		s.dropAll()
	}
}

// Has reports whether a segment is in the spool, or on its way there.
func (s *Spool) Has(segment ident.CID) bool { return s.find(segment) != nil }

func (s *Spool) find(segment ident.CID) *SpooledCopy {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.copies[segment]
}

// Read is seal.Section.ReadChunk for a segment in the spool. It waits for one that is on its way. A failure says
// nothing about the segment, since the local disk may be at fault: the caller then asks the holders.
func (s *Spool) Read(ctx context.Context, segment ident.CID, row seal.Row, dst []byte) (plain []byte, ok bool) {
	c := s.find(segment)
	if c == nil {
		return nil, false
	}
	select {
	case <-c.ready:
	case <-ctx.Done():
		return nil, false
	}
	if c.section == nil {
		return nil, false
	}
	plain, err := c.section.ReadChunk(dst, row)
	return plain, err == nil
}
