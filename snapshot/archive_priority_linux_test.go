package snapshot

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/internal/system/priority"
)

func niceOfThread() int64 {
	raw, _ := unix.Getpriority(unix.PRIO_PROCESS, unix.Gettid())
	return int64(20 - raw)
}

// A copy of a database holds its lock, so it must not wait for other work as the readers do.
func TestOnlyReadersRunAtLowPriority(t *testing.T) {
	dir, normal := t.TempDir(), niceOfThread()
	putFile(t, filepath.Join(dir, "till.db"), databasePage("old"))
	putFile(t, filepath.Join(dir, "till.db-wal"), walStart+"first")
	var reading, copying atomic.Int64
	copying.Store(-100)
	a := Archiver{Sink: newMemStore(), Options: ArchiveOptions{
		CopyDatabase: func(ctx context.Context, path string, info fs.FileInfo) (*os.File, func(), error) {
			copying.Store(niceOfThread())
			return copier(t)(ctx, path, info)
		},
		Progress: func(e Event) {
			if e.Action == Started {
				reading.Store(niceOfThread())
			}
		},
	}}
	_, _, _, err := a.Paths(priority.WithLow(t.Context()), []string{dir})
	must(t, err)
	if reading.Load() != min(normal+10, 19) || copying.Load() != normal {
		t.Errorf("the process has nice %d, a reader %d, and the copy %d", normal, reading.Load(), copying.Load())
	}
}
