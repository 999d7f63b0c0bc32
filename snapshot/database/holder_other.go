//go:build !linux

package database

import "time"

// lockHolderStart knows no start of another program on this system.
func lockHolderStart(lockedFile) (_ time.Time, isKnown bool) { return time.Time{}, false }
