package atomicfile

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

func TestWriteStreamReplacesOnlyOnSuccess(t *testing.T) {
	for _, size := range []int{0, 5, largeSize, 2*largeSize + 4097} {
		dir, want, torn := t.TempDir(), make([]byte, size), errors.New("torn")
		_, _ = rand.NewChaCha8([32]byte{}).Read(want)
		path := filepath.Join(dir, "object")
		for _, step := range []struct {
			data []byte
			end  error
		}{{want, nil}, {want[size/2:], torn}} {
			err := WriteStream(path, int64(size), func(w io.Writer) error {
				_, err := w.Write(step.data)
				return errors.Join(err, step.end)
			})
			got, _ := os.ReadFile(path)
			if left, _ := os.ReadDir(dir); !errors.Is(err, step.end) || !bytes.Equal(got, want) || len(left) != 1 {
				t.Errorf("%d bytes, ending with %v: %v, %d bytes, %d files", size, step.end, err, len(got), len(left))
			}
		}
	}
}
