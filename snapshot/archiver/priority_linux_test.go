package archiver

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/internal/system/priority"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func niceOfThread() int64 {
	raw, _ := unix.Getpriority(unix.PRIO_PROCESS, unix.Gettid())
	return int64(20 - raw)
}

// A copy of a database holds its lock, so it must not wait for other work as the readers do.
func TestOnlyReadersRunAtLowPriority(t *testing.T) {
	dir, normal := t.TempDir(), niceOfThread()
	snapshottest.PutFile(t, filepath.Join(dir, "till.db"), snapshottest.DatabasePage("old"))
	snapshottest.PutFile(t, filepath.Join(dir, "till.db-wal"), snapshottest.WalStart+"first")
	var reading, copying atomic.Int64
	copying.Store(-100)
	a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{
		CopyDatabase: func(ctx context.Context, path string, info fs.FileInfo) (*os.File, func(), error) {
			copying.Store(niceOfThread())
			return snapshottest.Copier(t)(ctx, path, info)
		},
		Progress: func(e snapshot.Event) {
			if e.Action == snapshot.Started {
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
