//go:build darwin || freebsd || netbsd

package snapshot

import (
	"syscall"
	"time"
)

// statusChange is when the inode last changed.
func statusChange(st *syscall.Stat_t) Time {
	return TimeOf(time.Unix(int64(st.Ctimespec.Sec), int64(st.Ctimespec.Nsec)))
}
