//go:build unix && !linux

package diskfault

import "syscall"

func ofThisSystem() []syscall.Errno { return nil }
