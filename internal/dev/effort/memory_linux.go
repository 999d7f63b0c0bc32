package effort

import "golang.org/x/sys/unix"

// memory returns a folder in memory that has 8 GB free and lets programs run, or "".
func memory() string {
	const dir = "/dev/shm"
	var fs unix.Statfs_t
	if unix.Statfs(dir, &fs) != nil || unix.Access(dir, unix.W_OK) != nil || fs.Flags&unix.ST_NOEXEC != 0 || float64(fs.Bavail)*float64(fs.Bsize) < 8e9 {
		return ""
	}
	return dir
}
