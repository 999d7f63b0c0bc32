//go:build unix && !darwin && !freebsd && !netbsd

package filesys

import (
	"syscall"
	"time"

	"holdfast/snapshot"
)

// statusChange is when the inode last changed.
func statusChange(st *syscall.Stat_t) snapshot.Time {
	return snapshot.TimeOf(time.Unix(int64(st.Ctim.Sec), int64(st.Ctim.Nsec)))
}
