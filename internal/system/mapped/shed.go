package mapped

import (
	"sync"
	"time"
)

// This file keeps the pages of a long database from counting as the process's memory. They are given back again and
// again while it is in use, also during one long transaction, and once more afterwards.

const (
	longFile  = 8 << 20
	shedEvery = 10 * time.Millisecond // a scan maps some 20 MB in that time
)

// shedding is the timer of one database. It runs only while pages may be mapped.
type shedding struct {
	mu     sync.Mutex
	users  int // open transactions
	timer  *time.Timer
	closed bool
}

func (db *DB) beginUse() {
	s := &db.shedding
	s.mu.Lock()
	defer s.mu.Unlock()
	s.users++
	if s.timer == nil && !s.closed {
		s.timer = time.AfterFunc(shedEvery, db.shed)
	}
}

func (db *DB) endUse() {
	db.shedding.mu.Lock()
	defer db.shedding.mu.Unlock()
	db.shedding.users--
}

func (db *DB) shed() {
	s := &db.shedding
	s.mu.Lock()
	s.timer = nil
	if s.users > 0 && !s.closed {
		s.timer = time.AfterFunc(shedEvery, db.shed)
	}
	s.mu.Unlock()
	_ = db.Forget() // the next transaction meets the same fault
}

func (s *shedding) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	if s.timer != nil {
		s.timer.Stop()
	}
}
