package destination

import (
	"context"
	"os"
	"time"

	"holdfast/internal/system/lockfile"
	"holdfast/vault/local"
)

// This file orders the runs in the background, which follow a command that has stored data, and all others.
// At most one of them works and one waits, and no other run overlaps one.

const (
	storedFile  = "stored"
	waitingLock = "waiting.lock"
	workingLock = "working.lock"

	lockRetry = 50 * time.Millisecond
)

// NoteStored records that the vault has got new data, and returns the time of the note before, or zero.
func (b Book) NoteStored(now time.Time) (before time.Time, _ error) {
	before = b.Stored()
	return before, b.write(storedFile, "", []byte(now.Format(time.RFC3339Nano)))
}

// Stored returns the time of the last NoteStored, or zero.
func (b Book) Stored() time.Time {
	text, _ := local.ReadLimited(b.path(storedFile, ""), recordLimit) // the next note replaces one that cannot be read
	t, _ := time.Parse(time.RFC3339Nano, string(text))
	return t
}

// Background waits until no run is at work, and keeps the others waiting until end is called. It calls queued once it has
// its place. The error is ErrBusy if another run in the background waits already, and so will do the work.
func (b Book) Background(ctx context.Context, queued func()) (end func(), _ error) {
	waiting := lockfile.New(b.path(waitingLock, ""))
	taken, err := waiting.TryLock()
	if err != nil {
		return nil, err
	}
	queued()
	if !taken {
		return nil, ErrBusy
	}
	defer waiting.Unlock()
	working := lockfile.New(b.path(workingLock, ""))
	if _, err := working.TryLockContext(ctx, lockRetry); err != nil {
		return nil, err
	}
	return func() { working.Unlock() }, nil
}

// Foreground waits for a run in the background, and keeps the next one waiting until end is called. It calls waits if
// there is one. When ctx ends it goes on without the lock, as it does after any error: the turns still protect the copies.
func (b Book) Foreground(ctx context.Context, waits func()) (end func()) {
	working := lockfile.New(b.path(workingLock, ""))
	if _, absent := os.Stat(b.dir); absent != nil {
		return func() {}
	}
	if taken, err := working.TryRLock(); !taken && err == nil {
		waits()
		_, _ = working.TryRLockContext(ctx, lockRetry)
	}
	return func() { working.Unlock() }
}
