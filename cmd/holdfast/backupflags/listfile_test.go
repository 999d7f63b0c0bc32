//go:build slow

package backupflags

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/typed"
)

func TestRead(t *testing.T) {
	limits := ListLimits{Bytes: 1 << 20, Entries: 50_000}
	random := make([]byte, 1<<20)
	rand.NewChaCha8([32]byte{}).Read(random)
	for name, c := range map[string]struct {
		text string
		want error
	}{
		"empty":          {"", nil},
		"lines":          {strings.Repeat("/srv/a\r\n", limits.Entries), nil},
		"whole blocks":   {strings.Repeat("/srv/shop/price\n", blockSize/4), nil},
		"find -print0":   {strings.Repeat("/srv/\x01\x00", limits.Entries), nil},
		"UTF-16":         {"\xff\xfe" + strings.Repeat("/\x00\x14\x04a\x00\n\x00", limits.Entries), nil},
		"too many lines": {strings.Repeat("y\n", limits.Entries+1), typed.ErrLong},
		"too many names": {strings.Repeat("yes\x00", limits.Entries+1), typed.ErrLong},
		"too many bytes": {strings.Repeat(strings.Repeat("a", 99)+"\n", 11_000), typed.ErrLong},
		"one long line":  {strings.Repeat("a", 2*blockSize), typed.ErrLong},
		"an empty disk":  {"\n" + string(make([]byte, blockSize)), typed.ErrNotText},
		"compressed":     {string(random), typed.ErrNotText},
		"a document":     {"%PDF-1.7\n", typed.ErrNotText},
	} {
		got, err := ReadLimited(strings.NewReader(c.text), limits)
		if !errors.Is(err, c.want) || err == nil && !bytes.Equal(got, []byte(c.text)) {
			t.Errorf("%s: %d bytes, %v", name, len(got), err)
		}
	}
}

func TestLargeFileIsNotReadThrough(t *testing.T) {
	path := filepath.Join(t.TempDir(), "dump")
	if err := os.WriteFile(path, bytes.Repeat([]byte("INSERT INTO prices;\n"), 100_000), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	_, err = ReadLimited(f, ListLimits{Bytes: 1 << 20, Entries: 1 << 20})
	if at, _ := f.Seek(0, 1); !errors.Is(err, typed.ErrLong) || at > blockSize {
		t.Errorf("after %d bytes: %v", at, err)
	}
}
