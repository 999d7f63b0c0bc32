package effort

import (
	"flag"
	"os"
	"runtime/debug"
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

// InMemory spends memory to save time. TestMain calls it in packages that start many nodes. It moves temporary
// folders to a file system in memory, if there is a large one, since flushes take a third of the time. Benchmarks,
// and runs that set TMPDIR, keep their folder. It also collects garbage less often, which saves about a tenth.
func InMemory() {
	flag.Parse()
	collectLess()
	if os.Getenv("TMPDIR") != "" || flag.Lookup("test.bench").Value.String() != "" {
		return
	}
	if dir := memory(); dir != "" {
		_ = os.Setenv("TMPDIR", dir) // the disk serves as well
	}
}

// collectLess applies only to a run of a whole package. A benchmark or a child process may be measuring its memory.
func collectLess() {
	chosen := flag.Lookup("test.run").Value.String() + flag.Lookup("test.bench").Value.String()
	if chosen == "" && os.Getenv("GOGC") == "" {
		debug.SetGCPercent(300)
	}
}
