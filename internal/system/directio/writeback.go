package directio

import (
	"errors"
	"sync/atomic"
)

// writeBackEvery is how many bytes are restored before the system is made to write
// them to the disk, beside the restore. What is left for its end is then little.
const writeBackEvery = 32 << 20

// WriteBack has what was written brought to the disk while more is written. It
// belongs to the goroutine that calls Run; Wrote may be called by many.
type WriteBack struct {
	flush func() error
	bytes atomic.Int64 // written since it was last wanted
	wants chan struct{}
}

// NewWriteBack starts nothing: the caller runs Run.
func NewWriteBack(flush func() error) *WriteBack {
	return &WriteBack{flush: flush, wants: make(chan struct{}, 1)}
}

// Wrote counts bytes that were written. It waits for nothing.
func (w *WriteBack) Wrote(n int64) {
	if w == nil || w.bytes.Add(n) < writeBackEvery {
		return
	}
	select {
	case w.wants <- struct{}{}:
		w.bytes.Store(0)
	default: // it was not begun yet
	}
}

// Run flushes when enough was written, and once more after Close. Its error is that
// of any flush: the system tells of a failed write only once.
func (w *WriteBack) Run() error {
	var failed error
	for range w.wants {
		failed = errors.Join(failed, w.flush())
	}
	return errors.Join(failed, w.flush())
}

// Close says that nothing more is written.
func (w *WriteBack) Close() { close(w.wants) }
