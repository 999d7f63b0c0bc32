package directio

import (
	"cmp"
	"os"

	"holdfast/internal/system/memory"
)

// bufferSize is the length of a Writer's writes: long enough for a rotating disk.
const bufferSize = 4 << 20

// Writer fills an empty file from writes of any size and alignment. The disk takes full
// buffers while the caller fills the next, so a failure shows in a later Write or in Finish.
// Nothing is written after a failure: the file always holds a prefix of the data.
type Writer struct {
	file    File
	size    int // of each buffer
	filling []byte
	unused  []byte // memory for more buffers, touched only if the disk falls behind
	full    chan []byte
	emptied chan emptied
	err     error
	free    func() // the buffers; nil after Finish
}

// emptied is a buffer that is back from the disk, and the first failure so far.
type emptied struct {
	buf []byte
	err error
}

// NewWriter takes over f until Finish, which must be called. It uses up to so many buffers of 4 MiB,
// or of less where memory is tight.
func NewWriter(f *os.File, buffers int) *Writer {
	w := &Writer{file: File{File: f}, full: make(chan []byte, buffers), emptied: make(chan emptied, buffers)}
	w.size = memory.Pick(1, 1, bufferSize>>20) << 20
	w.unused, w.free = hugeBuffer(buffers * w.size)
	w.nextBuffer()
	go w.drain()
	return w
}

func (w *Writer) Write(p []byte) (int, error) {
	n := 0
	for n < len(p) && w.err == nil {
		take := min(len(p)-n, w.size-len(w.filling))
		w.filling = append(w.filling, p[n:n+take]...)
		n += take
		if len(w.filling) == w.size {
			w.full <- w.filling
			w.nextBuffer()
		}
	}
	return n, w.err
}

// Finish writes what is buffered and hands the file back, open and not flushed.
func (w *Writer) Finish() error {
	if w.free != nil {
		w.full <- w.filling
		close(w.full)
		for back := range w.emptied {
			w.err = back.err
		}
		w.free()
		w.filling, w.unused, w.free = nil, nil, nil
	}
	return cmp.Or(w.err, w.file.useCache())
}

func (w *Writer) nextBuffer() {
	if len(w.emptied) == 0 && len(w.unused) > 0 {
		w.filling, w.unused = w.unused[:0:w.size], w.unused[w.size:]
		return
	}
	back := <-w.emptied
	w.filling, w.err = back.buf[:0], back.err
}

func (w *Writer) drain() {
	defer close(w.emptied)
	var err error
	for buf := range w.full {
		if err == nil {
			_, err = w.file.Write(buf)
		}
		w.emptied <- emptied{buf, err}
	}
}
