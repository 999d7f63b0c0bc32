package ringfile

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"testing"
)

func open(t *testing.T, path string, size int64) *Cache {
	t.Helper()
	c, err := Open(path, size)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	c.free = func() int64 { return spared }
	return c
}

func entry(i int) (key, value []byte) {
	return []byte(strconv.Itoa(i)), bytes.Repeat([]byte{byte(i), byte(i >> 8)}, 5000+i%7)
}

func put(c *Cache, from, to int) {
	for i := from; i < to; i++ {
		c.Put(entry(i))
	}
}

// count returns how many of these entries are found. None may have wrong bytes.
func count(t *testing.T, c *Cache, from, to int) (n int) {
	t.Helper()
	for i := from; i < to; i++ {
		key, want := entry(i)
		if got := make([]byte, len(want)); c.Get(key, got) {
			if n++; !bytes.Equal(got, want) {
				t.Fatalf("entry %d has other bytes", i)
			}
		}
	}
	return n
}

func sizeOf(t *testing.T, path string) int64 {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info.Size()
}

func TestTheNewestEntriesOutlastAProcessWithinTheLimit(t *testing.T) {
	path := filepath.Join(t.TempDir(), "cache")
	put(open(t, path, MinSize), 0, 950)
	c := open(t, path, MinSize) // the first was not closed
	put(c, 950, 1000)
	if old, newest := count(t, c, 0, 890), count(t, c, 900, 1000); old != 0 || newest != 100 || sizeOf(t, path) > MinSize {
		t.Errorf("%d old and %d of the newest 100 entries are in %d bytes", old, newest, sizeOf(t, path))
	}
	if n := count(t, open(t, path, 2*MinSize), 0, 1000); n != 0 || sizeOf(t, path) > headerSize {
		t.Errorf("%d entries in %d bytes are left under another limit", n, sizeOf(t, path))
	}
}

func TestTheFileDoesNotGrowOnAFullDisk(t *testing.T) {
	path := filepath.Join(t.TempDir(), "cache")
	c := open(t, path, 8*MinSize)
	put(c, 0, 50)
	before := sizeOf(t, path)
	c.free = func() int64 { return spared - 1 }
	put(c, 50, 200)
	if count(t, c, 0, 199); count(t, c, 199, 200) != 1 || sizeOf(t, path) != before {
		t.Errorf("the file went from %d to %d bytes, or lacks the newest entry", before, sizeOf(t, path))
	}
	c.free = func() int64 { return spared/2 - 1 }
	c.MakeRoom()
	if put(c, 200, 210); count(t, c, 0, 210) != 0 || sizeOf(t, path) > headerSize {
		t.Errorf("the file keeps %d bytes of a disk that is nearly full", sizeOf(t, path))
	}
}

// FuzzAnyFileBecomesACache checks that no header and no table keeps a cache from working.
func FuzzAnyFileBecomesACache(f *testing.F) {
	header := []byte{0, 0, 0x10, 0, 0, 0, 0, 0}
	f.Add([]byte{})
	f.Add(append(header, bytes.Repeat([]byte{0xff}, 9000)...))
	f.Add(append(header, bytes.Repeat([]byte{1, 2, 3}, 9000)...))
	f.Fuzz(func(t *testing.T, file []byte) {
		path := filepath.Join(t.TempDir(), "cache")
		if err := os.WriteFile(path, file, 0o600); err != nil {
			t.Fatal(err)
		}
		c := open(t, path, MinSize)
		for i := range 3 {
			if put(c, i, i+1); count(t, c, i, i+1) != 1 || sizeOf(t, path) > MinSize {
				t.Fatalf("entry %d is not found, or the file is too long", i)
			}
		}
	})
}
