package clitest

import (
	"io"
	"sync"
)

// Locked returns a writer that takes one write at a time, as a file does.
// A command writes its progress and its results from different goroutines.
func Locked(w io.Writer) io.Writer { return &lockedWriter{to: w} }

type lockedWriter struct {
	mu sync.Mutex
	to io.Writer
}

func (w *lockedWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.to.Write(p)
}
