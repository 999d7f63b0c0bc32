package database

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// lockHolderStart returns when the process started that keeps readers out of a database. It takes no lock.
func lockHolderStart(file lockedFile) (_ time.Time, isKnown bool) {
	f, hasDescriptor := file.(interface{ Fd() uintptr })
	lock := unix.Flock_t{Type: unix.F_RDLCK, Start: sharedStart, Len: sharedSize}
	if !hasDescriptor || unix.FcntlFlock(f.Fd(), unix.F_OFD_GETLK, &lock) != nil {
		return time.Time{}, false
	}
	if lock.Type == unix.F_UNLCK || lock.Pid <= 0 {
		return time.Time{}, false
	}
	return processStart(lock.Pid)
}

// processStart may be a little early, and is never late.
func processStart(pid int32) (_ time.Time, isKnown bool) {
	const startField, tick = 19, 10 * time.Millisecond // counted from the field after the program's name
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if err != nil || len(fields) <= startField {
		return time.Time{}, false
	}
	ticks, err := strconv.ParseInt(string(fields[startField]), 10, 64)
	now := time.Now()
	var uptime unix.Timespec
	if err != nil || unix.ClockGettime(unix.CLOCK_BOOTTIME, &uptime) != nil {
		return time.Time{}, false
	}
	return now.Add(time.Duration(ticks)*tick - time.Duration(uptime.Nano())), true
}
