//go:build slow

package exit

import (
	"errors"
	"io/fs"
	"slices"
	"testing"

	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/failure"
)

// The errors of the root package correspond to the exit codes.
func TestLibraryAgrees(t *testing.T) {
	exits := map[error]Kind{
		failure.ErrNotFound: Failed, failure.ErrIncomplete: Unread, failure.ErrNoVault: NoVault, failure.ErrBusy: Busy,
		failure.ErrNoRight: NoRight, failure.ErrFull: Full, failure.ErrNetwork: Network, failure.ErrOutOfReach: OutOfReach,
		failure.ErrLost: Lost, failure.ErrIntegrity: Integrity, failure.ErrInvalid: Usage,
	}
	wordedByCommands := []error{snapshot.ErrPattern, snapshot.ErrDeleteUnsafe, fs.ErrInvalid, vault.ErrRestoreIncomplete, vault.ErrNothingMatches}
	for _, kind := range failure.Kinds() {
		for _, cause := range kind.Causes {
			if !errors.Is(failure.Mark(cause), kind.Err) {
				t.Errorf("%q is not marked as %q", cause, kind.Err)
			}
			if got := Explain(cause).Exit; got != exits[kind.Err] && !slices.Contains(wordedByCommands, cause) {
				t.Errorf("%q is %q in the library, and exit %d", cause, kind.Err, got.Code)
			}
		}
	}
}
