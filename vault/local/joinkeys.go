package local

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"holdfast/internal/system/atomicfile"
)

// The keys of a join request end when they are in the profile of a vault on this machine,
// or when nobody has answered the request for joinLife: then a new request takes their
// place. What a program that was killed has left of them goes when the next one opens a
// vault, or asks to join one.

const (
	joinLife = 100 * 24 * time.Hour
	// halfWritten is how old a temporary file is at least that nobody writes any more.
	halfWritten = time.Hour
)

// SweepPending destroys keys that nothing needs any more. What cannot be destroyed is
// warned of, and tried again.
func (h Home) SweepPending(o Options) {
	entries, err := os.ReadDir(h.pendingDir())
	if len(entries) == 0 {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			o.Warn(fmt.Sprintf("cannot list the keys of join requests: %v", err))
		}
		return
	}
	joined := h.devices()
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			continue // another program has removed it
		}
		age := o.Now().Sub(info.ModTime())
		temporary := strings.HasPrefix(e.Name(), ".")
		if !joined[e.Name()] && age <= joinLife && !(temporary && age > halfWritten) {
			continue
		}
		if err := atomicfile.Destroy(filepath.Join(h.pendingDir(), e.Name())); err != nil {
			o.Warn(fmt.Sprintf("cannot remove the keys of a finished join request from this machine: %v", err))
		}
	}
}

// devices returns the names of the keys under which this machine is a device. A profile that
// cannot be read may have any, and counts for none: its request's keys stay.
func (h Home) devices() map[string]bool {
	keys := map[string]bool{}
	names, _ := h.Names()
	for _, name := range names {
		if p, err := h.Load(name); err == nil {
			keys[p.Device.Public().String()] = true
		}
	}
	return keys
}
