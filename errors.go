package holdfast

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/errkind"
)

// The kinds of failure. The numbers are the command's exit codes for the same cases.
var (
	ErrNotFound   error = errkind.NotFound   // 1: no such object, snapshot or path
	ErrIncomplete error = errkind.Incomplete // 3: done, but some files are missing, or a database may be torn; the result is valid and names them
	ErrLowMargin  error = errkind.LowMargin  // 4: stored, but on too few operators to be safe; the result is valid
	ErrNoVault    error = errkind.NoVault    // 10: this machine has no such vault
	ErrBusy       error = errkind.Busy       // 11: another process is writing to the vault, or using a database that is to be restored
	ErrNoRight    error = errkind.NoRight    // 13: this device may not do that
	ErrFull       error = errkind.Full       // 15: a quota or a disk is full
	ErrNetwork    error = errkind.Network    // 20: too few operators answer; try again
	ErrOutOfReach error = errkind.OutOfReach // 21: the data cannot be read now; try again
	ErrLost       error = errkind.Lost       // 22: the data is lost
	ErrIntegrity  error = errkind.Integrity  // 23: bytes were rejected
	ErrInvalid    error = errkind.Invalid    // 64: an argument is wrong, or does not say enough
)

// ErrClosed says that the vault, or what was read from it, is closed.
var ErrClosed = errors.New("the vault is closed")

// explain gives an error its kind. An interruption also wraps the reason why ctx has ended.
func explain(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); err != nil && cause != nil && !errors.Is(err, cause) {
		err = fmt.Errorf("%w: %w", cause, err)
	}
	return errkind.Mark(err)
}
