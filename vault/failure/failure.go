// Package failure sorts the errors of a session into the few kinds that the root package documents. A test of the
// command's exit codes keeps the two in agreement.
package failure

import (
	"errors"
	"io/fs"
	"syscall"

	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/shardrpc"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/object"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/poll"
)

// The kinds, which the root package describes.
var (
	ErrNotFound   = errors.New("not found")
	ErrIncomplete = errors.New("some files are missing")
	ErrLowMargin  = errors.New("stored, but with less than a safe margin")
	ErrNoVault    = errors.New("no such vault")
	ErrBusy       = errors.New("another process is writing to the vault")
	ErrNoRight    = errors.New("this device has no right to do that")
	ErrFull       = errors.New("a quota or disk is full")
	ErrNetwork    = errors.New("too few operators answer")
	ErrOutOfReach = errors.New("the data is out of reach")
	ErrLost       = errors.New("the data is lost")
	ErrIntegrity  = errors.New("bytes were rejected")
	ErrInvalid    = errors.New("invalid argument")
)

// Kind is one of the errors above, with the errors that count as it.
type Kind struct {
	Err    error
	Causes []error
}

// Kinds lists them. Of several that an error wraps, the first decides.
func Kinds() []Kind {
	return []Kind{
		{ErrNoVault, []error{local.ErrNoVault}},
		{ErrBusy, []error{local.ErrBusy, vault.ErrDatabaseInUse}},
		{ErrNoRight, []error{replica.ErrNoRight, catalog.ErrOlderKeys, ledger.ErrRevoked, shardrpc.ErrRevoked, shardrpc.ErrUnclaimed, shardrpc.ErrRemoved}},
		{ErrLost, []error{object.ErrLost}},
		{ErrOutOfReach, []error{object.ErrOutOfReach, object.ErrUnknownChunk}},
		{ErrFull, []error{snapshot.ErrFull, object.ErrFull, shardrpc.ErrQuota, syscall.ENOSPC}},
		{ErrIntegrity, []error{catalog.ErrIllSealed, catalog.ErrIntegrity, replica.ErrOtherHead, poll.ErrFork, object.ErrIllCoded, object.ErrUnreadable}},
		{ErrNetwork, []error{
			object.ErrTooFewHolders, replica.ErrVotesLost, ledger.ErrFrozen, charters.ErrUnfinished, holders.ErrCertificates,
			poll.ErrTooFewNodes, poll.ErrNoQuorum, poll.ErrUnsure, poll.ErrNetwork, p2p.ErrUnreachable,
		}},
		{ErrInvalid, []error{
			local.ErrAmbiguous, history.ErrNoDevice, history.ErrManyDevices, vault.ErrTagLimit, catalog.ErrForeign,
			catalog.ErrManyCarriedMatch, catalog.ErrManyDevicesMatch, catalog.ErrManyPaths, catalog.ErrManySnapshots,
			snapshot.ErrPattern, snapshot.ErrDeleteAround, snapshot.ErrDeleteUnsafe, vault.ErrNothingMatches, fs.ErrInvalid,
		}},
		{ErrIncomplete, []error{vault.ErrRestoreIncomplete, catalog.ErrOriginalClosed, snapshot.ErrTargetLink}},
		{ErrNotFound, []error{catalog.ErrNoSnapshot, catalog.ErrOnlyPartial, snapshot.ErrNotFound, snapshot.ErrNoSource}},
	}
}

// Mark returns an error with the same text that also wraps the kind of err, if it has one.
func Mark(err error) error {
	for _, kind := range Kinds() {
		for _, cause := range kind.Causes {
			if errors.Is(err, cause) {
				return marked{err, kind.Err}
			}
		}
	}
	return err
}

type marked struct{ err, kind error }

func (m marked) Error() string   { return m.err.Error() }
func (m marked) Unwrap() []error { return []error{m.err, m.kind} }
