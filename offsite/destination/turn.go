package destination

import (
	"context"
	"errors"
	"os"
	"time"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/lockfile"
	"holdfast/internal/system/owner"
	"holdfast/vault/local"
)

// ErrBusy says that another process of this machine is writing to a destination.
var ErrBusy = errors.New("another holdfast is updating this off-site copy")

// Turn takes the right to change a destination and its files. A killed process holds no turn. The error is ErrBusy
// if another process still has it when the wait or ctx ends.
//
// One process at a time works on a destination, and another waits for up to 30 seconds.
func (b Book) Turn(ctx context.Context, id string) (end func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, local.DefaultWait)
	defer cancel()
	for {
		if end, err = b.tryTurn(id); !errors.Is(err, ErrBusy) {
			return end, err
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(lockRetry):
		}
	}
}

// TurnToAdd is Turn for the destinations that have no ID yet.
func (b Book) TurnToAdd(ctx context.Context) (end func(), err error) { return b.Turn(ctx, "adding") }

func (b Book) tryTurn(id string) (end func(), err error) {
	if err := owner.MkdirAll(b.dir, 0o700); err != nil {
		return nil, err
	}
	lock := lockfile.New(b.path(id, lockSuffix))
	switch taken, err := lock.TryLock(); {
	case err != nil:
		return nil, err
	case !taken:
		return nil, ErrBusy
	}
	return func() { lock.Unlock() }, nil
}

// Request has a destination updated, by this process or by one that keeps its turn for long. That one calls update
// once more when it is done, so no commit is left behind. The error is then ErrBusy.
func (b Book) Request(ctx context.Context, id string, update func() error) error {
	wanted := b.path(id, wantedSuffix)
	if err := linkguard.WriteFile(wanted, nil, 0o600); err != nil {
		return err
	}
	end, err := b.Turn(ctx, id)
	for err == nil {
		if err = linkguard.Remove(wanted); err == nil || errors.Is(err, os.ErrNotExist) {
			err = update()
		}
		end()
		if _, absent := os.Stat(wanted); err != nil || absent != nil {
			return err
		}
		if end, err = b.tryTurn(id); errors.Is(err, ErrBusy) {
			return nil
		}
	}
	return err
}
