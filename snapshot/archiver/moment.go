package archiver

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"holdfast/internal/system/stall"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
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
	return now.Sub(m.taken)-now.Round(0).Sub(m.taken.Round(0)) > snapshot.FineStamp
}

// awaitNextStamp delays the next pass until a write changes a coarse stamp. Otherwise both passes could fall into the
// same second, and take a busy file for one at rest.
func (r *archiving) awaitNextStamp(ctx context.Context) {
	if !r.sawCoarse.Load() {
		return
	}
	const stampOfFAT = 2 * time.Second
	tick, cancel := context.WithTimeout(ctx, stampOfFAT+snapshot.FineStamp)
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
func (r *archiving) timingOf(on *filesys.FileSystem, s filesys.Stamps, earlier *snapshot.Node) timing {
	isConfirmed := earlier != nil && filesys.StampsOfNode(earlier) == s
	wasDiscarded := r.earlier != nil && r.earlier.discarded[s]
	switch {
	case r.start.wall.IsZero() || isConfirmed || wasDiscarded:
		return beforePass
	case r.wrongClock:
		return nearPass
	case on != nil && on.IsLocal(): // programs can set the mtime, but not the ctime
		hasFractions := s.CTime()[1] != 0
		return r.start.timingOf(s.CTime(), hasFractions)
	}
	return max(r.start.timingOf(s.CTime(), false), r.start.timingOf(s.MTime(), false))
}

func (m moment) timingOf(stamp snapshot.Time, isExact bool) timing {
	start, isLater := snapshot.TimeOf(m.wall), stamp.Time().After(m.wall)
	switch {
	case isLater && !stamp.Time().After(systemTime()):
		return duringPass
	case isExact && !isLater, stamp.Settled(snapshot.Span{From: start, To: start}):
		return beforePass
	}
	return nearPass
}

// witness is a folder or file whose file system may have its own clock, as a share has.
type witness struct {
	path   string // in the file system
	on     *filesys.FileSystem
	stamps filesys.Stamps
}

// These limit the memory and the calls that checkClock takes.
const (
	maxWitnesses     = 1 << 16
	maxFileWitnesses = 1 << 12
)

func (r *archiving) takesWitness(on *filesys.FileSystem) bool {
	mayHaveOwnClock := on != nil && !on.IsLocal()
	return mayHaveOwnClock && r.number == 1 && len(r.witnesses) < maxWitnesses
}

func (r *archiving) noteWitness(f *filesys.Folder) {
	if r.takesWitness(f.On()) {
		r.witnesses = append(r.witnesses, witness{f.Path(), f.On(), f.Listed()})
	}
}

// noteFileWitness takes a file that was written in the last day, since a write in place changes no folder.
func (r *archiving) noteFileWitness(j *fileJob) {
	if !r.takesWitness(j.in.On()) || r.fileWitnesses == maxFileWitnesses {
		return
	}
	if r.start.wall.Sub(j.info.ModTime()) < 24*time.Hour {
		r.fileWitnesses++
		r.witnesses = append(r.witnesses, witness{filepath.Join(j.in.Path(), j.name), j.in.On(), filesys.StampsOf(j.info)})
	}
}

// checkClock ends a pass. If a witness has changed during the pass and its stamps deny that, they have proved nothing.
// Later passes then trust only stamps that are the same as in the pass before.
func (r *archiving) checkClock() {
	isWrong := r.start.clockWasSetBack()
	for _, w := range r.witnesses {
		info, err := stall.Call(w.on.Mount(), func() (fs.FileInfo, error) {
			filesys.Refresh(nil, w.path)
			return os.Stat(w.path)
		})
		if err == nil && filesys.StampsOf(info) != w.stamps && r.timingOf(w.on, filesys.StampsOf(info), nil) == beforePass {
			isWrong = true
			if w.stamps.AreCoarse() {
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
