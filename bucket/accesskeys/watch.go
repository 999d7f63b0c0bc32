package accesskeys

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"time"

	"holdfast/internal/system/keyfile"
	"holdfast/internal/typed"
)

// ErrExposed is a warning: the keys work, but other users of the machine can read them.
var ErrExposed = errors.New("other users can read the access keys")

// timestampStep is the coarsest step of a file system's clock. A file that is younger may change again
// without getting another time.
const timestampStep = 2 * time.Second

// Watcher follows a file of keys. It is safe for concurrent use, and needs no closing.
type Watcher struct {
	path   string
	report func(error)

	mu       sync.Mutex
	data     []byte
	set      *Set        // of data; nil after an error
	settled  fs.FileInfo // the file that had data, once any change to it would show; else nil
	reported string
}

// Watch fails if the file is invalid now. Later faults and ErrExposed go to report, once each.
// Report may be nil, and must not call the Watcher.
func Watch(path string, report func(error)) (*Watcher, error) {
	w := &Watcher{path: path, report: report}
	err := w.reload()
	if w.set == nil {
		return nil, err
	}
	w.note(err)
	return w, nil
}

// Current returns the keys as the file has them now, so a removed key fails at its next request. While the
// file cannot be read there are no keys: the edit that broke it may have been meant to revoke one.
func (w *Watcher) Current() *Set {
	info, err := os.Stat(w.path)
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil || w.settled == nil || !unchanged(w.settled, info) {
		w.note(w.reload())
	}
	if w.set == nil {
		return &Set{}
	}
	return w.set
}

func unchanged(a, b fs.FileInfo) bool {
	return os.SameFile(a, b) && a.Size() == b.Size() && a.Mode() == b.Mode() && a.ModTime().Equal(b.ModTime())
}

func (w *Watcher) reload() error {
	now := time.Now()
	info, statErr := os.Stat(w.path)
	data, err := read(w.path, typed.ReadFile, maxFile)
	w.settled = nil
	if err != nil {
		w.set = nil
		return err
	}
	if statErr == nil && now.Sub(info.ModTime()).Abs() > timestampStep {
		w.settled = info
	}
	if w.set == nil || !bytes.Equal(data, w.data) {
		w.data = data
		if w.set, err = parse(w.path, data); err != nil {
			return err
		}
	}
	if guard, _, err := keyfile.Of(w.path); err == nil && guard == keyfile.Exposed {
		return fmt.Errorf("%w in %s; give it the mode 600", ErrExposed, w.path)
	}
	return nil
}

func (w *Watcher) note(err error) {
	if err == nil {
		w.reported = ""
	} else if err.Error() != w.reported && w.report != nil {
		w.reported = err.Error()
		w.report(err)
	}
}
