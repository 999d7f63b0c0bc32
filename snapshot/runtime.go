package snapshot

import "strings"

// This file holds the rule for /dev and /run. The running system keeps its devices, sockets and locks there, in memory.
// They are of no use after a restart, and old ones harm a system that runs.
//
// SPEC: A backup of `/` skips what the system keeps in memory in `/dev` and `/run`, but not the disks in `/run/media`.

// RuntimeTop returns /dev or /run for a path of a snapshot that lies in one of them, and is not of a removable disk.
func RuntimeTop(path string) (top string, inside bool) {
	for _, top := range []string{"/dev", "/run"} {
		if strings.HasPrefix(path, top+"/") {
			return top, !strings.HasPrefix(path+"/", "/run/media/")
		}
	}
	return "", false
}
