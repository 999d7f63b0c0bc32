package atomicfile

import (
	"cmp"
	"io"
	"os"

	"holdfast/internal/system/directio"
	"holdfast/internal/system/linkguard"
)

// Files from largeSize on go past the page cache. Their buffers keep the source going during a flush.
const largeSize, largeBuffers = 16 << 20, 6

// WriteStream makes what fill writes, about size bytes, the whole content of path. Its promise is that of Commit.
// It first removes what killed writers of the same path have left. A link at path is replaced, and package linkguard
// judges those above it.
func WriteStream(path string, size int64, fill func(io.Writer) error) error {
	return linkguard.PinPath(path, func(path string) error { return writeStream(path, size, fill) })
}

func writeStream(path string, size int64, fill func(io.Writer) error) error {
	removeAbandoned(path)
	t, err := Create(path)
	if err != nil {
		return err
	}
	defer t.Abort()
	markInUse(t.f)
	if size < largeSize {
		err = fill(t)
	} else {
		err = fillLarge(t.f, fill)
	}
	if err != nil {
		return err
	}
	return t.Commit()
}

func fillLarge(f *os.File, fill func(io.Writer) error) error {
	w, flushed := flushing{directio.NewWriter(f, largeBuffers), directio.NewWriteBack(f.Sync)}, make(chan error)
	go func() { flushed <- w.back.Run() }()
	err := fill(w)
	err = cmp.Or(w.to.Finish(), err)
	w.back.Close()
	return cmp.Or(err, <-flushed)
}

type flushing struct {
	to   *directio.Writer
	back *directio.WriteBack
}

func (w flushing) Write(p []byte) (int, error) {
	n, err := w.to.Write(p)
	w.back.Wrote(int64(n))
	return n, err
}
