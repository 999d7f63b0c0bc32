package diagnosis

import (
	"errors"
	"fmt"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/charters"
	"holdfast/vault/failure"
	"holdfast/vault/replica"
)

// NodesError is a command's own verdict about stored data. The owner of a store reads of the disk that is at fault in
// its place, if one is.
type NodesError string

func (e NodesError) Error() string { return string(e) }

// FolderError is a failure that the folders of a lone owner's store explain.
type FolderError struct {
	text string
	err  error
}

func (e FolderError) Error() string { return e.text }

func (e FolderError) Unwrap() error { return e.err }

// StuckError is a failure for lack of a quorum, with the ways on.
type StuckError struct {
	error
	WaysOn
}

func (e StuckError) Unwrap() error { return e.error }

// stoppedError names the silent members, in place of the network's words for each failed connection.
type stoppedError struct {
	cause  error
	voters replica.Voters
	silent []string
}

func (e stoppedError) Error() string {
	return fmt.Sprintf("the vault has stopped: it needs %d of its %d operators, and gets no answer from %s", e.voters.Quorum, e.voters.Members, prose.Some(e.silent))
}

func (e stoppedError) Unwrap() error { return e.cause }

// explainedBy returns an error that has the words of a cause, after those about the command's own work.
func explainedBy(cause string, err error) FolderError {
	if own, isWorded := errors.AsType[failure.WorkError](err); isWorded {
		return FolderError{own.Work + ": " + cause, err}
	}
	if errors.Is(err, charters.ErrUnfinished) {
		return FolderError{charters.ErrUnfinished.Error() + ": " + cause, err}
	}
	return FolderError{cause, err}
}

// MoreHint adds a step to the hint of an error, and changes nothing else about it.
type MoreHint struct {
	Err  error
	Step remedy.Remedy
}

func (m MoreHint) Error() string { return m.Err.Error() }

func (m MoreHint) Unwrap() error { return m.Err }
