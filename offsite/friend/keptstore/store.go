package keptstore

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/system/diskspace"
	"holdfast/offsite/remote"
)

// The refusals of a Store.
var (
	ErrAbsent   = errors.New("the folder is not there")
	ErrName     = errors.New("a copy has no such name, size or version")
	ErrFull     = errors.New("the space is full")
	ErrDiskFull = errors.New("the disk is nearly full")
	ErrCrowded  = errors.New("the space has too many vaults, or versions of that name")
	ErrTooFar   = errors.New("the lock would end over 400 days from now")
	ErrDoubt    = errors.New("the lock has ended only by a clock that is not trusted yet")
	ErrNotFound = remote.ErrNotFound
	ErrLocked   = remote.ErrLocked
)

// MaxLock is how far ahead a lock may end.
const MaxLock = 400 * 24 * time.Hour

// Clock is the keeping machine's.
type Clock interface {
	Now() time.Time
	// Passed returns a time that has surely come, or an error while the clock is in doubt.
	Passed() (time.Time, error)
	// Latest returns Now, or a later time that the clock has shown before.
	Latest() time.Time
}

// Store is the folder of one space. It holds nothing open between calls, so its disk may come and go. It is safe for
// concurrent use, also beside the Stores of other processes.
type Store struct {
	dir, id string
	clock   Clock
	measure func(dir string) diskspace.Disk

	unfinished atomic.Int64 // what this process's uploads will take

	turn  sync.Mutex // of the goroutine that commits
	mu    sync.Mutex
	queue []*change
}

// New returns the store in a folder whose marker has the ID. It touches no disk.
func New(dir, id string, clock Clock) *Store {
	return &Store{dir: dir, id: id, clock: clock, measure: diskspace.Measure}
}

// Usage is what a store holds. Its times are zero if that has not happened.
type Usage struct {
	Bytes, Versions int64
	Probes          int64     // those of the versions that belong to no vault
	Arrived         time.Time // when the last whole backup, or note of an idle gateway, was stored
	Rebuilt         time.Time // when the database was last found lost or damaged
}

// Usage returns what the store holds.
func (s *Store) Usage() (u Usage, err error) {
	err = s.update(func(t *txn) error {
		u = t.usage
		return nil
	})
	return u, err
}

func (s *Store) checkLock(until time.Time) error {
	if now := s.clock.Now(); until.After(now.Add(MaxLock)) {
		return fmt.Errorf("%w, which is %s here", ErrTooFar, now.UTC().Format(time.RFC3339))
	}
	return nil
}
