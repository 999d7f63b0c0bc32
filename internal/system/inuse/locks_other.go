//go:build !unix

package inuse

import (
	"io/fs"
	"os"
)

// Close closes a file. On this system a lock belongs to its own descriptor.
func Close(f *os.File) { f.Close() }

// Reopen returns nil: Close keeps no descriptor.
func Reopen(fs.FileInfo) *os.File { return nil }

// CloseIdle has nothing to close.
func CloseIdle() {}

// IsOpenTwice is false: a further descriptor harms no lock.
func IsOpenTwice(fs.FileInfo) bool { return false }

// IsLocked is false: no lock depends on another descriptor.
func IsLocked(*os.File) bool { return false }

func lockHolder(*os.File) int { return 0 }
