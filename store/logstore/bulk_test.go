package logstore

import (
	"bytes"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/system/directio"
)

// TestLargeAppends uses a folder on a disk where there is one, since memory has no direct writes.
func TestLargeAppends(t *testing.T) {
	f := newFixture(t)
	if dir, err := os.MkdirTemp("/var/tmp", "logs"); err == nil {
		defer os.RemoveAll(dir)
		f.dir = filepath.Join(dir, "logs")
		f.reopen()
	}
	var want []byte
	random := rand.NewChaCha8([32]byte{})
	for _, size := range []int{bulkFrom, bulkFrom + 1, 100, directio.LongSize, 2*directio.LongSize + directio.BlockSize - 101, bulkFrom + 7, 1} {
		p := make([]byte, size)
		_, _ = random.Read(p)
		must(t, f.Extend(t.Context(), theVault, appending(logNumber(1), len(want), p), admitAll))
		want = append(want, p...)
	}
	f.reopen()
	log, err := f.Open(t.Context(), theVault, logNumber(1))
	must(t, err)
	defer log.Close()
	if log.Size != int64(len(want)) {
		t.Fatalf("the log has %d bytes, want %d", log.Size, len(want))
	}
	for _, n := range []int64{log.Size, bulkFrom + 5, 5} {
		prefix, done := f.Prefix(log, n)
		got, err := io.ReadAll(prefix)
		if done(); err != nil || !bytes.Equal(got, want[:n]) {
			t.Errorf("the first %d bytes differ: %v", n, err)
		}
	}
}
