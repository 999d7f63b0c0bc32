package friend

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"time"

	"github.com/gofrs/flock"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/lockfile"
	"holdfast/internal/typed"
	"holdfast/p2p/reach"
)

// ErrRunning says that another process serves this home's spaces.
var ErrRunning = errors.New("another process already serves the kept copies")

const (
	reportName  = "service.json"
	runningName = "service.lock"
	reportLimit = 64 << 10
)

// Report is what a running service tells the commands.
type Report struct {
	Starts      int              `json:"starts"` // of the settings with which it has begun
	Listens     bool             `json:"listens"`
	Failure     string           `json:"failure,omitempty"` // why it does not
	Endpoints   []reach.Endpoint `json:"endpoints,omitempty"`
	ClockJumped bool             `json:"clock_jumped,omitempty"`
	ClockLead   time.Duration    `json:"clock_lead,omitempty"` // over the time that counts as passed
}

// Service reports whether a service runs. Its report is empty until it has written one.
func (h Home) Service() (r Report, runs bool) {
	probe := flock.New(h.File(runningName), flock.SetFlag(os.O_RDONLY))
	defer probe.Close()
	if free, err := probe.TryRLock(); free || err != nil {
		return r, false
	}
	if p, err := typed.ReadFile(h.File(reportName), reportLimit); err != nil || json.Unmarshal(p, &r) != nil {
		return Report{}, true
	}
	return r, true
}

// becomeService waits a moment, since a command that looks for the service holds the lock briefly.
func (h Home) becomeService(ctx context.Context) (release func(), _ error) {
	waiting, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	lock := lockfile.New(h.File(runningName))
	switch _, err := lock.TryLockContext(waiting, 20*time.Millisecond); {
	case errors.Is(err, context.DeadlineExceeded):
		return nil, ErrRunning
	case err != nil:
		return nil, err
	}
	_ = linkguard.Remove(h.File(reportName)) // there may be none
	return func() { _ = lock.Close() }, nil
}

// report changes the report, and stores it.
func (r *run) report(change func(*Report)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.reported)
	p, err := json.Marshal(r.reported)
	if err == nil && string(p) != r.written {
		err = atomicfile.WriteOwned(r.Home.File(reportName), p, 0o600)
	}
	if err != nil {
		r.Log.Warn("the service's state cannot be saved", "error", err)
		return
	}
	r.written = string(p)
}
