package powercut

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"holdfast/internal/dev/seeded"
)

// Step is a moment in the life of a disk: the number of changes and flushes before it.
type Step int

// Cut is one way to lose power.
type Cut struct {
	Step Step
	Keep Keep
}

func (c Cut) String() string {
	return fmt.Sprintf("power cut at step %d that keeps %v", c.Step, c.Keep)
}

// Disk is a folder whose history is recorded. Its methods may be called concurrently, except EachCut.
type Disk struct {
	Dir string

	t    testing.TB
	seed uint64

	mu      sync.Mutex
	server  *server // nil after the unmount
	events  []event
	first   Step          // of the last FlushAll
	noticed map[Step]bool // what Now has returned
}

// New mounts an empty disk until the test ends. It skips the test where it cannot.
func New(t testing.TB) *Disk {
	t.Helper()
	d := &Disk{Dir: t.TempDir(), t: t, noticed: map[Step]bool{}}
	d.server = startServer(t, d.Dir)
	d.seed = seeded.Seed(t)
	t.Cleanup(d.unmount)
	return d
}

// Now returns the current step. An operation that has returned is complete in every cut from this step on.
// One that begins now leaves traces only in cuts at later steps.
func (d *Disk) Now() Step {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fetch()
	d.noticed[Step(len(d.events))] = true
	return Step(len(d.events))
}

// FlushAll saves everything that was written so far, such as a test's fixtures. EachCut begins here.
func (d *Disk) FlushAll() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fetch()
	d.events = append(d.events, event{Op: opFlushAll})
	d.first = Step(len(d.events))
}

// Image returns a new, ordinary folder with what a cut leaves. The disk is not changed.
func (d *Disk) Image(t testing.TB, cut Cut) string {
	t.Helper()
	s, dir := d.stateAt(cut.Step), t.TempDir()
	if err := s.writeImage(dir, s.survivors(cut, d.seed)); err != nil {
		t.Fatalf("%v: %v", cut, err)
	}
	return dir
}

// EachCut unmounts the disk. Then, for each step since FlushAll and each of keeps, it fills Dir with what that
// cut leaves, and calls check. Without keeps it tries all. It leaves out a cut that equals an earlier one, unless
// a step from Now tells them apart. It stops when the test has failed.
func (d *Disk) EachCut(t testing.TB, check func(Cut), keeps ...Keep) {
	t.Helper()
	d.unmount()
	if len(keeps) == 0 {
		keeps = []Keep{Nothing, Newest, Names, Everything, Some}
	}
	s, seen := newState(), map[string]bool{}
	for step := range Step(len(d.events) + 1) {
		if step > 0 {
			s.apply(d.events[step-1])
		}
		if d.noticed[step] || d.noticed[step-1] {
			clear(seen)
		}
		for _, keep := range keeps {
			if step < d.first || t.Failed() {
				break
			}
			cut := Cut{step, keep}
			kept := s.survivors(cut, d.seed)
			if id := s.fingerprint(kept); !seen[id] {
				seen[id] = true
				d.try(t, cut, func() error { return s.writeImage(d.Dir, kept) }, check)
			}
		}
	}
}

func (d *Disk) try(t testing.TB, cut Cut, fill func() error, check func(Cut)) {
	t.Helper()
	defer func() {
		if t.Failed() {
			t.Logf("after a %v; the last steps were:%s", cut, describe(d.events[:cut.Step]))
		}
	}()
	entries, err := os.ReadDir(d.Dir)
	for _, e := range entries {
		if err == nil {
			err = os.RemoveAll(filepath.Join(d.Dir, e.Name()))
		}
	}
	if err == nil {
		err = fill()
	}
	if err != nil {
		t.Fatal(err)
	}
	check(cut)
}

func (d *Disk) stateAt(step Step) *state {
	d.mu.Lock()
	defer d.mu.Unlock()
	s := newState()
	for _, e := range d.events[:step] {
		s.apply(e)
	}
	return s
}

func (d *Disk) fetch() {
	if d.server == nil {
		return
	}
	events, err := d.server.newEvents()
	if err != nil {
		d.t.Errorf("read the disk's history: %v", err)
	}
	d.events = append(d.events, events...)
}

func (d *Disk) unmount() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.server == nil {
		return
	}
	d.fetch()
	if err := d.server.stop(); err != nil {
		d.t.Errorf("unmount %s: %v", d.Dir, err)
	}
	d.server = nil
}
