package snapshot

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"holdfast/internal/system/stall"
)

// This file tells from time stamps whether a file or folder has changed since a pass began.

// moment is the start of a pass. On a local disk, each earlier change has a stamp up to it, and each change during
// the pass a later one.
type moment struct {
	wall  time.Time // by the clock that stamps files; zero in a dry run
	taken time.Time // with a monotonic reading
}

// newMoment waits for the next tick of the clock that stamps files, which takes a few milliseconds.
func newMoment() moment {
	m := moment{wall: systemTime(), taken: time.Now()} //nolint:forbidigo // to notice steps of the system's clock
	awaitStampsAfter(m.wall)
	return m
}

// clockWasSetBack reports whether later changes may have stamps from before the moment.
func (m moment) clockWasSetBack() bool {
	now := time.Now() //nolint:forbidigo // to notice steps of the system's clock
	return now.Sub(m.taken)-now.Round(0).Sub(m.taken.Round(0)) > fineStamp
}

// stamps are the times that show a change. The ctime is zero where the system has none.
type stamps struct{ mtime, ctime Time }

func (n *Node) stamps() stamps { return stamps{n.MTime, n.CTime} }

func stampsOf(info fs.FileInfo) stamps {
	n := Node{MTime: TimeOf(info.ModTime())}
	fillSystem(&n, info)
	return n.stamps()
}

// settledAt reports whether the stamps rule out a change at or after a time.
func (s stamps) settledAt(t Time) bool {
	return s.mtime.settled(Span{t, t}) && s.ctime.settled(Span{t, t})
}

// precede reports whether the stamps rule out a change since a reading of stampFloor.
func (s stamps) precede(on *fileSystem, floor Time) bool {
	if isExact := on != nil && on.local && s.ctime[1] != 0; isExact {
		return s.ctime.Time().Before(floor.Time())
	}
	return s.settledAt(floor)
}

// areCoarse reports whether the stamps have only whole seconds, as on FAT and on some shares.
func (s stamps) areCoarse() bool { return s.mtime[1] == 0 && s.ctime[1] == 0 }

// awaitNextStamp delays the next pass until a write changes a coarse stamp. Otherwise both passes could fall into the
// same second, and take a busy file for one at rest.
func (r *archiving) awaitNextStamp(ctx context.Context) {
	if !r.sawCoarse.Load() {
		return
	}
	const stampOfFAT = 2 * time.Second
	tick, cancel := context.WithTimeout(ctx, stampOfFAT+fineStamp)
	defer cancel()
	<-tick.Done()
}

// timing says when something was last changed, relative to the start of the pass.
type timing int

const (
	beforePass timing = iota
	nearPass          // the stamp is too coarse to tell, or comes from another clock
	duringPass
)

// timingOf judges stamps. Earlier is the same path in the pass before, and may be nil. If that pass has seen the same
// stamps, no clock is needed.
func (r *archiving) timingOf(on *fileSystem, s stamps, earlier *Node) timing {
	isConfirmed := earlier != nil && earlier.stamps() == s
	wasDiscarded := r.earlier != nil && r.earlier.discarded[s]
	switch {
	case r.start.wall.IsZero() || isConfirmed || wasDiscarded:
		return beforePass
	case r.wrongClock:
		return nearPass
	case on != nil && on.local: // programs can set the mtime, but not the ctime
		hasFractions := s.ctime[1] != 0
		return r.start.timingOf(s.ctime, hasFractions)
	}
	return max(r.start.timingOf(s.ctime, false), r.start.timingOf(s.mtime, false))
}

func (m moment) timingOf(stamp Time, isExact bool) timing {
	start, isLater := TimeOf(m.wall), stamp.Time().After(m.wall)
	switch {
	case isLater && !stamp.Time().After(systemTime()):
		return duringPass
	case isExact && !isLater, stamp.settled(Span{start, start}):
		return beforePass
	}
	return nearPass
}

// witness is a folder or file whose file system may have its own clock, as a share has.
type witness struct {
	path   string // in the file system
	on     *fileSystem
	stamps stamps
}

// These limit the memory and the calls that checkClock takes.
const (
	maxWitnesses     = 1 << 16
	maxFileWitnesses = 1 << 12
)

func (r *archiving) takesWitness(on *fileSystem) bool {
	mayHaveOwnClock := on != nil && !on.local
	return mayHaveOwnClock && r.number == 1 && len(r.witnesses) < maxWitnesses
}

func (r *archiving) noteWitness(f *folder) {
	if r.takesWitness(f.on) {
		r.witnesses = append(r.witnesses, witness{f.path, f.on, f.listed})
	}
}

// noteFileWitness takes a file that was written in the last day, since a write in place changes no folder.
func (r *archiving) noteFileWitness(j *fileJob) {
	if !r.takesWitness(j.in.on) || r.fileWitnesses == maxFileWitnesses {
		return
	}
	if r.start.wall.Sub(j.info.ModTime()) < 24*time.Hour {
		r.fileWitnesses++
		r.witnesses = append(r.witnesses, witness{filepath.Join(j.in.path, j.name), j.in.on, stampsOf(j.info)})
	}
}

// checkClock ends a pass. If a witness has changed during the pass and its stamps deny that, they have proved nothing.
// Later passes then trust only stamps that are the same as in the pass before.
func (r *archiving) checkClock() {
	isWrong := r.start.clockWasSetBack()
	for _, w := range r.witnesses {
		info, err := stall.Call(w.on.mount, func() (fs.FileInfo, error) {
			refresh(nil, w.path)
			return os.Stat(w.path)
		})
		if err == nil && stampsOf(info) != w.stamps && r.timingOf(w.on, stampsOf(info), nil) == beforePass {
			isWrong = true
			if w.stamps.areCoarse() {
				r.sawCoarse.Store(true)
			}
			break
		}
	}
	r.witnesses = nil
	if isWrong {
		r.wrongClock = true
		r.disturbed.Store(true)
		r.notes.mixed.addOnce("/")
	}
}
