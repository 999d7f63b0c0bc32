package direct

import (
	"cmp"
	"os"
)

// bufferSize is the length of a Writer's writes: long enough for a rotating disk.
const bufferSize = 4 << 20

// Writer fills an empty file from writes of any size and alignment. The disk takes one
// buffer while the caller fills the other, so a failure shows in a later Write or in Finish.
// Nothing is written after a failure: the file always holds a prefix of the data.
type Writer struct {
	file            File
	filling, behind []byte
	result          chan error // of the write in flight; nil if there is none
	err             error
	free            func() // the buffers
}

// NewWriter takes over f until Finish, which must be called.
func NewWriter(f *os.File) *Writer {
	p, free := hugeBuffer(2 * bufferSize)
	return &Writer{file: File{File: f}, filling: p[:0:bufferSize], behind: p[bufferSize:], free: free}
}

func (w *Writer) Write(p []byte) (int, error) {
	n := 0
	for n < len(p) && w.err == nil {
		take := min(len(p)-n, bufferSize-len(w.filling))
		w.filling = append(w.filling, p[n:n+take]...)
		n += take
		if len(w.filling) == bufferSize {
			w.send()
		}
	}
	return n, w.err
}

// Finish writes what is buffered and hands the file back, open and not flushed.
func (w *Writer) Finish() error {
	w.send()
	w.wait()
	w.free()
	w.filling, w.behind, w.free = nil, nil, func() {}
	return cmp.Or(w.err, w.file.useCache())
}

func (w *Writer) send() {
	if w.wait(); w.err != nil {
		return
	}
	w.filling, w.behind = w.behind[:0], w.filling
	w.result = make(chan error, 1)
	go func() {
		_, err := w.file.Write(w.behind)
		w.result <- err
	}()
}

func (w *Writer) wait() {
	if w.result != nil {
		w.err = <-w.result
		w.result = nil
	}
}
