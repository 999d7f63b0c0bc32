package directio

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"testing"
)

func TestReaderAnswersAsItsFile(t *testing.T) {
	source := rand.NewChaCha8([32]byte{})
	random := rand.New(source)
	for _, size := range []int{0, 1, 8 * BlockSize, 9*BlockSize + 7} {
		f, data := create(t), make([]byte, size)
		_, _ = source.Read(data)
		if _, err := f.Write(data); err != nil {
			t.Fatal(err)
		}
		r := Reader{File: f}
		buffers := [][]byte{Buffer(2 * BlockSize), Buffer(2 * BlockSize)[1:], nil} // a disk refuses the second
		for i := range 300 {
			if i%4 == 0 {
				r.SetBuffer(buffers[i%3])
			}
			off, got := random.Int64N(int64(size+10)), make([]byte, random.IntN(5*BlockSize))
			want := bytes.Clone(got)
			n, err := r.ReadAt(got, off)
			_, wantErr := bytes.NewReader(data).ReadAt(want, off)
			if n != max(0, min(len(got), size-int(off))) || !bytes.Equal(got, want) || len(got) > 0 && !errors.Is(err, wantErr) {
				t.Fatalf("%d bytes at %d of %d: %d, %v", len(got), off, size, n, err)
			}
		}
		r.SetBuffer(buffers[0])
		_ = f.Close()
		if _, err := r.ReadAt(make([]byte, 1), 0); !errors.Is(err, os.ErrClosed) {
			t.Errorf("a closed file: %v", err)
		}
	}
}
