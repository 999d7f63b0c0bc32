package remote

import (
	"errors"

	"holdfast/p2p/friendrpc"
)

// The refusals that only a friend has. Most are one of a Store too, for the callers that need no more.
var (
	ErrFull         = friendrpc.ErrFull         // the offer is used up; also ErrCapped
	ErrFriendsDisk  = friendrpc.ErrDiskFull     // the friend's disk is full before the offer; also ErrFull and ErrCapped
	ErrNotice       = friendrpc.ErrNotice       // StateOf says when the space ends
	ErrGone         = friendrpc.ErrGone         // also ErrNoBucket
	ErrReadOnly     = friendrpc.ErrReadOnly     // also ErrRefused
	ErrLineUsed     = friendrpc.ErrUsed         // also ErrRefused
	ErrLineExpired  = friendrpc.ErrExpired      // also ErrRefused
	ErrOtherMachine = friendrpc.ErrOtherMachine // the friend has a new address or a new key; also ErrAway
)

// rewording is some errors under a text of its own.
type rewording struct {
	text  string
	kinds []error
}

func reworded(text string, kinds ...error) error { return &rewording{text, kinds} }

func (r *rewording) Error() string { return r.text }

func (r *rewording) Unwrap() []error { return r.kinds }

// fromFriend returns the error of a Provider for one of a friend's client.
func fromFriend(err error) error {
	also := func(kinds ...error) error { return reworded(err.Error(), append(kinds, err)...) }
	var line friendrpc.LineError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &line) && line.Connected:
		return Setback{Reason: line.Error(), Contact: Answered} // the key proves who is there
	case errors.As(err, &line):
		return Setback{Reason: line.Error(), otherMachine: errors.Is(line, ErrOtherMachine)}
	case errors.Is(err, friendrpc.ErrBusy):
		return Setback{Reason: err.Error(), Contact: Answered}
	case isAny(err, friendrpc.ErrFailed, friendrpc.ErrNoDisk):
		return also(ErrAway)
	case isAny(err, friendrpc.ErrDenied, ErrReadOnly, ErrLineUsed, ErrLineExpired):
		return also(ErrRefused)
	case errors.Is(err, ErrGone):
		return also(ErrNoBucket)
	case isAny(err, ErrFull, ErrFriendsDisk):
		return also(ErrFull, ErrCapped)
	case errors.Is(err, friendrpc.ErrDamaged):
		return also(ErrUnreadable)
	case errors.Is(err, friendrpc.ErrNotFound):
		return ErrNotFound
	case isAny(err, friendrpc.ErrLocked, friendrpc.ErrDoubt):
		return also(ErrLocked)
	case errors.Is(err, friendrpc.ErrVersion):
		return reworded(err.Error()+": upgrade both", ErrAway, err)
	case isAny(err, friendrpc.ErrAnswer, friendrpc.ErrRequest, friendrpc.ErrName, friendrpc.ErrLockTooLong):
		return also(ErrAnswer)
	}
	return err
}
