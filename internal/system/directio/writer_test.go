package directio

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func create(t *testing.T) *os.File {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f
}

func TestWriterKeepsEveryByte(t *testing.T) {
	data := make([]byte, 3*bufferSize+BlockSize+1)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	for _, size := range []int{0, 1, minFirstWrite, bufferSize - 1, bufferSize, len(data) - 1, len(data)} {
		for piece, buffers := range map[int]int{100_003: 2, len(data): 3} {
			f := create(t)
			w := NewWriter(f, buffers)
			for p := range slices.Chunk(data[:size], piece) {
				if n, err := w.Write(p); n != len(p) || err != nil {
					t.Fatalf("wrote %d of %d bytes: %v", n, len(p), err)
				}
			}
			if err := w.Finish(); err != nil {
				t.Fatal(err)
			}
			// These unaligned reads fail on a descriptor that is still direct.
			got, err := io.ReadAll(io.NewSectionReader(f, 0, int64(size)+1))
			if err != nil || !bytes.Equal(got, data[:size]) {
				t.Errorf("%d bytes in pieces of %d: read %d other bytes: %v", size, piece, len(got), err)
			}
		}
	}
}

func TestWriterReportsFailures(t *testing.T) {
	for _, size := range []int{1, bufferSize, 3 * bufferSize} {
		f := create(t)
		_ = f.Close()
		w := NewWriter(f, 2)
		if _, err := w.Write(make([]byte, size)); size > 2*bufferSize && err == nil {
			t.Errorf("%d bytes: Write goes on after a failure", size)
		}
		if err := w.Finish(); !errors.Is(err, os.ErrClosed) {
			t.Errorf("%d bytes: Finish returns %v", size, err)
		}
	}
}
