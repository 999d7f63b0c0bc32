package atomicfile

import (
	"errors"
	"io"
	"os"
	"syscall"
	"testing"
)

func TestLargeStreamReportsLateFailures(t *testing.T) {
	for device, want := range map[string]error{"/dev/full": syscall.ENOSPC, os.DevNull: syscall.EINVAL} { // of the write, of the flush
		f, err := os.OpenFile(device, os.O_WRONLY, 0)
		if err != nil {
			t.Skip(err)
		}
		err = fillLarge(f, func(w io.Writer) error {
			_, err := w.Write([]byte("buffered"))
			return err
		})
		if f.Close(); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", device, err, want)
		}
	}
}
