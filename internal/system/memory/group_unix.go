//go:build unix

package memory

import "golang.org/x/sys/unix"

// identity tells a cgroup from a later one at its path. It is 0 if there is none.
func (g group) identity() uint64 {
	var stat unix.Stat_t
	if unix.Stat(g.dir, &stat) != nil {
		return 0
	}
	return stat.Ino
}
