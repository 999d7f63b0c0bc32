package probe

import (
	"errors"
	"sync"
	"time"

	"holdfast/internal/system/linkguard"
)

// Patience is how long a small write may take before the disk counts as standing still. A
// disk that is merely busy takes a second or two.
const Patience = 30 * time.Second

// Probe tries whether a disk takes writes.
type Probe struct {
	write func() error

	mu    sync.Mutex
	began time.Time // of the write under way; zero for none
	fault *Fault    // what the last one has found
}

// NewProbe makes a probe that tries by write, which is never called twice at once.
func NewProbe(write func() error) *Probe { return &Probe{write: write} }

// ErrWaits says that a write has not ended yet, and not taken so long either that the disk
// counts as standing still.
var ErrWaits = errors.New("the disk has not answered yet")

// Try writes once and waits for the end, but no longer than it is told. While an earlier write
// is under way it begins none and waits for none. The error is a Fault, or ErrWaits.
func (p *Probe) Try(wait time.Duration) error {
	p.mu.Lock()
	if !p.began.IsZero() {
		p.mu.Unlock()
		return p.now()
	}
	done := make(chan struct{})
	p.began = time.Now()
	p.mu.Unlock()
	go p.try(done)
	limit := time.NewTimer(wait)
	defer limit.Stop()
	select {
	case <-done:
	case <-limit.C:
	}
	return p.now()
}

func (p *Probe) now() error {
	if fault := p.Fault(); fault != nil {
		return fault
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.began.IsZero() {
		return ErrWaits
	}
	return nil
}

func (p *Probe) try(done chan struct{}) {
	err := p.write()
	p.mu.Lock()
	defer p.mu.Unlock()
	defer close(done)
	p.began = time.Time{}
	kind := KindOf(err)
	switch {
	case kind == 0:
		p.fault = nil
	case p.fault == nil || p.fault.Kind != kind:
		p.fault = &Fault{Kind: kind, Since: time.Now(), Err: err}
	}
}

// Fault returns why the disk takes no writes, nil if it does or nothing is known yet.
func (p *Probe) Fault() *Fault {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.began.IsZero() && time.Since(p.began) >= Patience {
		return &Fault{Kind: Still, Since: p.began}
	}
	return p.fault
}

// probeSize is a block of most disks.
const probeSize = 4 << 10

// WriteSmall writes a small file in a folder, waits until it is on the disk, and removes it. A
// folder that is not there is no fault of a disk: nothing is made in its place.
func WriteSmall(folder string) error {
	f, err := linkguard.CreateTemp(folder, "health-*.tmp")
	if err != nil {
		return err
	}
	_, err = f.Write(make([]byte, probeSize))
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close(), linkguard.Remove(f.Name()))
}
