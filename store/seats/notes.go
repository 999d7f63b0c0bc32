package seats

import (
	"encoding/json"
	"errors"
	"path/filepath"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/diskfault"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
)

// This file holds what the process that runs the nodes tells the other processes, through files in HomeDir.

// Readable is how many seats restore everything.
const Readable = 2

const (
	unseenName = "service.unseen"
	noteLimit  = 64 << 10
)

// FailureFile holds why a seat does not start, or why its disk takes no writes, while that is so.
func FailureFile(home string, s Seat) string {
	return filepath.Join(HomeDir(home), s.Name()+".failure")
}

// Failure returns why a seat does not start; empty if nothing is known against it.
func Failure(home string, s Seat) string {
	text, _ := typed.ReadFile(FailureFile(home, s), noteLimit) // there is usually none
	return string(text)
}

// Cause is what kind of error keeps a seat from starting. It is empty for any other, and if the note names none.
type Cause string

// The causes that have a remedy of their own.
const (
	NoAccess  Cause = "denied"
	NoRoom    Cause = "full"
	NoInodes  Cause = "inodes"
	UsersLink Cause = "link"
)

func causeFile(home string, s Seat) string { return FailureFile(home, s) + "-cause" }

// CauseOfFailure returns the kind of a seat's Failure.
func CauseOfFailure(home string, s Seat) Cause {
	text, _ := typed.ReadFile(causeFile(home, s), noteLimit) // there is usually none
	return Cause(text)
}

// NoteFailure records why a seat does not start. Nil takes that back.
func NoteFailure(home string, s Seat, failure error) error {
	var cause Cause
	switch fault := diskfault.Of(failure); {
	case failure == nil:
		return errors.Join(linkguard.RemoveAll(FailureFile(home, s)), linkguard.RemoveAll(causeFile(home, s)))
	case errors.Is(failure, linkguard.ErrForeignLink):
		cause = UsersLink
	case linkguard.IsDenied(failure):
		cause = NoAccess
	case fault == diskfault.Full:
		cause = NoRoom
	case fault == diskfault.NoInodes:
		cause = NoInodes
	}
	return errors.Join(
		atomicfile.WriteFile(causeFile(home, s), []byte(cause), 0o600),
		atomicfile.WriteFile(FailureFile(home, s), []byte(failure.Error()), 0o600),
	)
}

// Unseen returns the IDs of the folders that the store's service cannot reach.
func Unseen(home string) (ids []string) {
	text, _ := typed.ReadFile(filepath.Join(HomeDir(home), unseenName), noteLimit) // there is usually none
	if json.Unmarshal(text, &ids) != nil {
		return nil
	}
	return ids
}

// NoteUnseen replaces that list.
func NoteUnseen(home string, ids []string) error {
	path := filepath.Join(HomeDir(home), unseenName)
	if len(ids) == 0 {
		return linkguard.RemoveAll(path)
	}
	text, err := json.Marshal(ids)
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(path, text, 0o600)
}
