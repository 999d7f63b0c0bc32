package friendrpc

import (
	"errors"
	"fmt"
)

// The refusals. Only their numbers cross the wire, so the owner never sees a text of the friend's.
var (
	ErrFailed      = errors.New("the friend's machine cannot use its storage")
	ErrRequest     = errors.New("the friend's machine does not understand the request")
	ErrVersion     = errors.New("the friend's holdfast speaks another version of the protocol")
	ErrGone        = errors.New("the friend no longer keeps this space")
	ErrDenied      = errors.New("the friend's machine refuses the key")
	ErrReadOnly    = errors.New("the friend's machine lets this key only read")
	ErrUsed        = errors.New("the friend's line has been used already")
	ErrExpired     = errors.New("the friend's line has expired")
	ErrBusy        = errors.New("the friend's machine is busy")
	ErrFull        = errors.New("the space at the friend's is full")
	ErrDiskFull    = errors.New("the friend's disk is full")
	ErrNotice      = errors.New("the friend has given notice, and takes no more uploads")
	ErrNotFound    = errors.New("no such object")
	ErrLocked      = errors.New("the object is locked")
	ErrName        = errors.New("the friend's machine keeps no object of that name")
	ErrLockTooLong = errors.New("the friend's machine allows no lock that long")
	ErrDamaged     = errors.New("the friend's disk cannot read the object")
	ErrNoDisk      = errors.New("the friend's disk is not connected")
	ErrDoubt       = errors.New("the friend's machine deletes nothing while its clock is in doubt")
)

// ErrAnswer says that the friend has broken the protocol.
var ErrAnswer = errors.New("the friend's answer is not understood")

// refusals has each refusal at its number. A number is never used again.
func refusals() []error {
	return []error{
		1: ErrFailed, 2: ErrRequest, 3: ErrVersion, 4: ErrGone, 5: ErrDenied, 6: ErrReadOnly, 7: ErrUsed, 8: ErrExpired, 9: ErrBusy,
		10: ErrFull, 11: ErrDiskFull, 12: ErrNotice, 13: ErrNotFound, 14: ErrLocked, 15: ErrName, 16: ErrLockTooLong, 17: ErrDamaged,
		18: ErrNoDisk, 19: ErrDoubt,
	}
}

// refusal is a number on the wire; 0 for none.
type refusal uint8

const failed refusal = 1

func refusalOf(err error) refusal {
	for number, kind := range refusals() {
		if errors.Is(err, kind) {
			return refusal(number)
		}
	}
	return failed
}

func (r refusal) err() error {
	if all := refusals(); int(r) < len(all) {
		return all[r]
	}
	return fmt.Errorf("%w: refusal %d is from a newer holdfast", ErrAnswer, r)
}
