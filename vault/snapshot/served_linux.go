package snapshot

import (
	"os"
	"strconv"
	"strings"
)

// servesSnapshots reports whether holdfast mount is at that name. It asks the kernel alone: the mount may
// be another user's, or dead. A backup that went in would read every snapshot of the vault.
func (f *folder) servesSnapshots(name string) bool {
	if f.self == nil || !f.mountedAt(name, false) {
		return false
	}
	id, _ := mountID(int(f.self.Fd()), name)
	table, _ := os.ReadFile("/proc/self/mountinfo") // without it, the mount is like any other
	for line := range strings.Lines(string(table)) {
		if strings.HasPrefix(line, strconv.FormatUint(id, 10)+" ") {
			return strings.Contains(line, " - fuse.holdfast ")
		}
	}
	return false
}
