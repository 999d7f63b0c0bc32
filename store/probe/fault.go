package probe

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"
	"time"

	"holdfast/internal/system/diskfault"
)

// Kind says what is wrong with a disk.
type Kind int

// What can be wrong with a disk that is there.
const (
	Still    Kind = iota + 1 // what is written does not reach it, and no error comes either
	ReadOnly                 // as the system makes it after an error
	Full                     // no byte, or no inode, is left
	Denied                   // this user may not write there
	Failing                  // any other error
)

// Fault is why a disk takes no writes.
type Fault struct {
	Kind  Kind
	Since time.Time
	Err   error // the system's; nil for Still
}

// Error says it without numbers that change, so that the same fault reads the same.
func (f *Fault) Error() string {
	since := f.Since.UTC().Format("2006-01-02 15:04:05 UTC")
	switch f.Kind {
	case Still:
		return "the disk is stalled: nothing has been written since " + since
	case ReadOnly:
		return fmt.Sprintf("the disk has been read-only since %s (%v)", since, f.Err)
	case Full:
		if diskfault.Of(f.Err) == diskfault.NoInodes {
			return fmt.Sprintf("the disk has had no inodes left since %s (%v)", since, f.Err)
		}
		return fmt.Sprintf("the disk has been full since %s (%v)", since, f.Err)
	case Denied:
		return fmt.Sprintf("this user may not write to the disk (%v)", f.Err)
	}
	return fmt.Sprintf("the disk has been failing since %s (%v)", since, f.Err)
}

// Unwrap returns the system's error.
func (f *Fault) Unwrap() error { return f.Err }

// KindOf sorts an error of the system, of whoever has tried to write; 0 for one that says
// nothing about a disk, as for a folder that is not there.
func KindOf(err error) Kind {
	var number syscall.Errno
	switch fault := diskfault.Of(err); {
	case err == nil, errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrClosed), !errors.As(err, &number), passing(number):
		return 0
	case fault == diskfault.Failing:
		return Failing
	case fault == diskfault.ReadOnly:
		return ReadOnly
	case fault.LacksRoom():
		return Full
	case errors.Is(err, fs.ErrPermission):
		return Denied
	}
	return Failing
}
