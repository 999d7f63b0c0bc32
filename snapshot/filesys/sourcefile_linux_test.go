package filesys

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/internal/system/stall"
)

// localSource returns a flushed file with random content, as a backup opens it on a local disk.
func localSource(t *testing.T, mount *stall.Mount) (SourceFile, []byte) {
	content := make([]byte, 24*readAtOnce+77)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	path := filepath.Join(t.TempDir(), "file")
	putFile(t, path, string(content))
	file, err := os.Open(path)
	must(t, err)
	t.Cleanup(func() { _ = file.Close() })
	must(t, file.Sync())
	return SourceFile{file: file, mount: mount, local: true}, content
}

func TestASourceFileIsReadWholeWhateverIsCached(t *testing.T) {
	s, content := localSource(t, stall.NewWatch(stall.Limit).Mount("disk"))
	size := int64(len(content))
	for name, dropped := range map[string]struct{ at, length int64 }{
		"all":        {0, size},
		"the start":  {0, size / 2},
		"the middle": {size / 8, size * 3 / 4},
		"the end":    {size / 4, size},
		"nothing":    {size, 1},
	} {
		const from = 3
		must(t, unix.Fadvise(int(s.file.Fd()), dropped.at, dropped.length, unix.FADV_DONTNEED))
		got := make([]byte, size)
		n, err := s.ReadAt(got, from)
		if !errors.Is(err, io.EOF) || !bytes.Equal(got[:n], content[from:]) {
			t.Errorf("%s dropped from the cache: read %d of %d bytes: %v", name, n, size-from, err)
		}
	}
}

func TestACachedFileGetsNoCallOnceItsMountIsGivenUp(t *testing.T) {
	mount := stall.NewWatch(0).Mount("disk")
	s, _ := localSource(t, mount)
	stall.Close(mount, func() { <-t.Context().Done() })
	if n, err := s.ReadAt(make([]byte, 1), 0); n > 0 || !errors.Is(err, stall.ErrNoAnswer) {
		t.Errorf("read %d bytes: %v", n, err)
	}
	if _, err := s.Stat(); !errors.Is(err, stall.ErrNoAnswer) {
		t.Errorf("stat: %v", err)
	}
}
