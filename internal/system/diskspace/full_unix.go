//go:build unix

package diskspace

import (
	"errors"
	"syscall"
)

// IsFull reports whether the operating system has refused a write for lack of space.
func IsFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
