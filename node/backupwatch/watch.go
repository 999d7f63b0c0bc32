package backupwatch

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"sync"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
)

const (
	fileName  = "silent.json"
	fileLimit = 1 << 20
)

// Watch keeps the alarms in a node's folder, so that neither a restart nor a clock that is set back ends one.
// It is safe for concurrent use.
type Watch struct {
	path string

	mu      sync.Mutex
	alarms  Alarms
	unsaved bool
}

// Open reads the alarms. Without an intact file there are none, and Look raises them again from the ledgers.
func Open(dir string) *Watch {
	w := &Watch{path: filepath.Join(dir, fileName)}
	p, err := typed.ReadFile(w.path, fileLimit)
	if err != nil || json.Unmarshal(p, &w.alarms) != nil {
		w.alarms = nil
	}
	return w
}

// Look judges the facts, and saves the alarms if they have changed. The report is valid even with an error,
// and the next look tries to save again.
func (w *Watch) Look(f Facts) (Report, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	r, alarms := Judge(f, w.alarms)
	w.unsaved = w.unsaved || !maps.Equal(alarms, w.alarms)
	w.alarms = alarms
	if !w.unsaved {
		return r, nil
	}
	p, err := json.Marshal(alarms)
	if err == nil {
		err = atomicfile.WriteOwned(w.path, p, 0o600)
	}
	if err != nil {
		return r, fmt.Errorf("save the alarms about backups: %w", err)
	}
	w.unsaved = false
	return r, nil
}
