package nodeconfig

import (
	"io/fs"
	"log/slog"
	"os"
	"reflect"
	"sync"
	"time"
)

// Watched is a file, or a folder, in which the operator tells a node something while it
// runs. What cannot be used is said in the log and among the alerts, and changes
// nothing: the node goes on by what it read last. At the start it is an error.
type Watched[T any] struct {
	path string
	read func(path string) (T, error) // also for a file that is not there
	log  *slog.Logger

	mu    sync.Mutex
	info  fs.FileInfo // when it was last read; nil if it was not there
	at    time.Time   // when that was
	value T
	why   error // why what is there now is not used
}

// Watch reads a file for the first time.
func Watch[T any](path string, read func(path string) (T, error), log *slog.Logger) (*Watched[T], error) {
	w := &Watched[T]{path: path, read: read, log: log}
	w.at, w.info = time.Now(), w.stat()
	var err error
	w.value, err = read(path)
	return w, err
}

// stat returns nil for what cannot be looked at.
func (w *Watched[T]) stat() fs.FileInfo {
	if w.path == "" {
		return nil
	}
	info, err := os.Stat(w.path)
	if err != nil {
		return nil
	}
	return info
}

// Reload reads the file again if it has changed, or could not be used before: that may have
// been the system's fault, not the file's. It reports whether there is a new value.
func (w *Watched[T]) Reload() bool {
	at, info := time.Now(), w.stat()
	w.mu.Lock()
	defer w.mu.Unlock()
	looksSame := same(info, w.info) && w.why == nil
	if looksSame && (info == nil || w.at.Sub(info.ModTime()) > coarseTick) {
		return false
	}
	before := w.why
	w.at, w.info = at, info
	value, err := w.read(w.path)
	if w.why = err; err != nil {
		if before == nil || before.Error() != err.Error() {
			w.log.Error("the file cannot be used; the node uses the last valid version", "file", w.path, "error", err)
		}
		return false
	}
	if looksSame && reflect.DeepEqual(value, w.value) {
		return false
	}
	w.value = value
	w.log.Info("read again", "file", w.path)
	return true
}

// coarseTick is longer than any file system's time stamps stand still: a file that changed
// later than so long before it was read may change again and look the same.
const coarseTick = 3 * time.Second

// same reports whether a file looks as it did.
func same(a, b fs.FileInfo) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

// Get returns the last content that could be used.
func (w *Watched[T]) Get() T {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.value
}

// Err is why the newest content is not used, nil if it is.
func (w *Watched[T]) Err() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.why
}
