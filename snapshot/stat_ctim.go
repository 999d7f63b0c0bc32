//go:build unix && !darwin && !freebsd && !netbsd

package snapshot

import (
	"syscall"
	"time"
)

// statusChange is when the inode last changed.
func statusChange(st *syscall.Stat_t) Time {
	return TimeOf(time.Unix(int64(st.Ctim.Sec), int64(st.Ctim.Nsec)))
}
