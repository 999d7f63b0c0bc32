package effort

import (
	"flag"
	"os"
	"strings"
)

// Disk is the system's temporary folder, whatever InMemory does, and never one below /dev.
var Disk = diskDir()

func diskDir() string {
	if dir := os.TempDir(); !strings.HasPrefix(dir, "/dev/") {
		return dir
	}
	return "/tmp"
}

// InMemory moves temporary folders to a file system in memory, if there is a large one. TestMain calls it
// in packages that start many nodes, whose flushes take a third of the time. Benchmarks, and runs
// that set TMPDIR, keep their folder.
func InMemory() {
	flag.Parse()
	if os.Getenv("TMPDIR") != "" || flag.Lookup("test.bench").Value.String() != "" {
		return
	}
	if dir := memory(); dir != "" {
		_ = os.Setenv("TMPDIR", dir) // the disk serves as well
	}
}
