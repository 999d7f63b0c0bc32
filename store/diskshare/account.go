package diskshare

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/mounts"
	"holdfast/store"
)

// Accounts has an account for each file system. The zero value is ready, and it is safe for concurrent use.
type Accounts struct {
	// Lent reports whether backups may use their headroom for now, as while data is compacted. It may be nil.
	Lent func() bool
	// Measure is diskspace.Measure if nil.
	Measure func(dir string) diskspace.Disk

	mu  sync.Mutex
	all map[string]*account
}

// account is one file system.
type account struct {
	mu      sync.Mutex
	logs    []*Logs // replaced, and never changed
	writing int64   // bytes of shards on their way; what is written already counts twice, on the safe side
}

// Logs are the logs of buckets that a volume has.
type Logs struct {
	Unclosed func() int64              // the bytes that are needed again when they become shards, and those reserved for appends
	Shed     func(ctx context.Context) // deletes the files of those that are in shards already
}

// Share is one volume's part in an account.
type Share struct {
	of      *Accounts
	account *account
	dir     string
	logs    *Logs
}

// Join enters a volume, until Leave. Logs is nil if it never has any.
func (a *Accounts) Join(dir string, logs *Logs) *Share {
	space := mounts.SpaceOf(dir)
	a.mu.Lock()
	if a.all == nil {
		a.all = map[string]*account{}
	}
	a.all[space] = cmp.Or(a.all[space], &account{})
	s := &Share{of: a, account: a.all[space], dir: dir, logs: logs}
	a.mu.Unlock()
	if logs != nil {
		s.account.mu.Lock()
		defer s.account.mu.Unlock()
		s.account.logs = append(slices.Clip(s.account.logs), logs)
	}
	return s
}

// Leave takes the volume out of the account.
func (s *Share) Leave() {
	if s.logs == nil { // its disk may hang, with the lock held
		return
	}
	s.account.mu.Lock()
	defer s.account.mu.Unlock()
	s.account.logs = slices.DeleteFunc(slices.Clone(s.account.logs), func(other *Logs) bool { return other == s.logs })
}

// Room returns how many bytes all volumes together may still write for a purpose.
func (s *Share) Room(p Purpose) int64 {
	s.account.mu.Lock()
	defer s.account.mu.Unlock()
	return s.room(p)
}

// RoomForLogs returns this volume's part of what logs may take. Every seat gets the same appends, and needs each byte
// again to close its log.
//
// Each seat reports only its share of the file system's room to a gateway.
func (s *Share) RoomForLogs() int64 {
	s.account.mu.Lock()
	defer s.account.mu.Unlock()
	return s.room(Append) / int64(2*max(1, len(s.account.logs)))
}

// room is Room for a caller that holds the lock.
func (s *Share) room(p Purpose) int64 {
	if p == Backup && s.of.Lent != nil && s.of.Lent() {
		p = Repair
	}
	logs, owed := s.account.logs, int64(0)
	for _, l := range logs {
		owed += l.Unclosed()
	}
	if p == Close { // it draws on what is owed
		owed = 0
	}
	d := s.of.measure(s.dir) // after the logs, which count as closed only once their shards take space
	if d.Free == math.MaxInt64 {
		return d.Free
	}
	return max(0, d.Free-p.leaves(d, len(logs))-owed-s.account.writing)
}

func (a *Accounts) measure(dir string) diskspace.Disk {
	if a.Measure == nil {
		return diskspace.Measure(dir)
	}
	return a.Measure(dir)
}

const (
	lookEvery = 50 * time.Millisecond
	// writesWait is how long a shard waits for the ones on their way, if it may fit once they count only once.
	writesWait = 15 * time.Second
	// closeWait is how long a close waits for the logs that other seats have closed just now.
	closeWait = time.Second
)

// Claim sets room aside for a shard, for the purpose of ctx. Release ends that once the shard is written or has failed.
// The error may be store.ErrFull.
//
// A close that finds no room first deletes the files of the logs that are closed already.
func (s *Share) Claim(ctx context.Context, size int64) (release func(), _ error) {
	p, began := purposeOf(ctx), time.Now()
	for lastWrite := began; ; {
		lacking, writing, logs := s.take(p, size)
		if lacking <= 0 {
			return func() { s.account.release(size) }, nil
		}
		if writing > 0 {
			lastWrite = time.Now()
		}
		mayFit := lacking <= writing && time.Since(began) < writesWait
		mayShed := p == Close && time.Since(lastWrite) < closeWait
		if !mayFit && !mayShed {
			return nil, fmt.Errorf("%w: the rest of the disk is reserved for deletions", store.ErrFull)
		}
		for i := 0; mayShed && i < len(logs); i++ {
			logs[i].Shed(ctx)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(lookEvery):
		}
	}
}

// take sets room aside unless some is lacking. It also returns the account as it was.
func (s *Share) take(p Purpose, size int64) (lacking, writing int64, logs []*Logs) {
	a := s.account
	a.mu.Lock()
	defer a.mu.Unlock()
	if lacking, writing = size-s.room(p), a.writing; lacking <= 0 {
		a.writing += size
	}
	return lacking, writing, a.logs
}

func (a *account) release(size int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.writing -= size
}
