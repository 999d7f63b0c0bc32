package drillbook

import (
	"slices"
	"time"

	"holdfast/ledger"
)

// This file holds the rule of what ends an alarm.
//
// SPEC: A failed drill stays in the report until the same device passes one that covers it, or dismisses it. Every
// sample includes the files that earlier samples failed to restore.

const (
	// Grace is how late a scheduled drill may be, besides the time that the last one took.
	Grace = 12 * time.Hour
	// retryAfter is the longest pause before a scheduled drill that failed runs again.
	retryAfter = 24 * time.Hour
	// early lets a job that starts exactly once per interval always find its drill due.
	early = 30 * time.Minute
	// maxRetries bounds the failed files that are remembered.
	maxRetries = 1 << 16
)

// FileID is a hash of a file's path.
type FileID int64

// record is one device's drills. Only Number and Drills leave the machine.
type record struct {
	V       int64          `cbor:"v"`
	Number  int64          `cbor:"number,omitempty"` // of the last report that was signed
	Drills  []ledger.Drill `cbor:"drills,omitempty"`
	Changed bool           `cbor:"changed,omitempty"` // since that report, or too few members took it
	Running ledger.Drill   `cbor:"running,omitzero"`  // the result if the process is killed now
	Retries []retry        `cbor:"retries,omitempty"`
	Starts  []start        `cbor:"starts,omitempty"`
}

// retry is a file that a sample of a scope failed to restore.
type retry struct {
	Scope int64  `cbor:"scope"`
	File  FileID `cbor:"file"`
}

// start is when a kind of drill last began, by this machine's clock, which may be wrong.
type start struct {
	Kind ledger.DrillKind `cbor:"kind"`
	At   int64            `cbor:"at"`
}

// find returns the last drill of a kind, or nil.
func (r *record) find(kind ledger.DrillKind) *ledger.Drill {
	if i := slices.IndexFunc(r.Drills, func(d ledger.Drill) bool { return d.Kind == kind }); i >= 0 {
		return &r.Drills[i]
	}
	return nil
}

// disposable reports whether a drill can leave the report without ending an alarm or a schedule.
func disposable(d ledger.Drill) bool { return !d.Result.Failed() && d.Every == 0 }

func (r *record) hasRoom(kind ledger.DrillKind) bool {
	return len(r.Drills) < ledger.MaxDrills || r.find(kind) != nil || slices.ContainsFunc(r.Drills, disposable)
}

// put replaces the last drill of d's kind, and keeps its schedule. Without room it does nothing.
func (r *record) put(d ledger.Drill) {
	r.Changed = true
	if old := r.find(d.Kind); old != nil {
		if old.Every > 0 {
			d.Every, d.Due = old.Every, old.Due
		}
		*old = d
		return
	}
	if i := slices.IndexFunc(r.Drills, disposable); i >= 0 && len(r.Drills) == ledger.MaxDrills {
		r.Drills = slices.Delete(r.Drills, i, i+1)
	}
	if len(r.Drills) < ledger.MaxDrills {
		r.Drills = append(r.Drills, d)
	}
}

// end notes a drill's result, and the files that it failed to restore.
func (r *record) end(d ledger.Drill, failed []FileID) {
	r.Starts = slices.DeleteFunc(r.Starts, func(s start) bool { return s.Kind == d.Kind || r.find(s.Kind) == nil })
	r.Starts, r.Running = append(r.Starts, start{d.Kind, r.Running.Time}), ledger.Drill{}
	r.put(d)
	switch {
	case d.Result == ledger.DrillPassed:
		r.cover(d)
	case d.Kind.Sample == 0: // only a drill of all files covers it
	case len(r.Retries)+len(failed) > maxRetries:
		r.put(ofAllFiles(d))
	default:
		known := r.retries(d.Kind.Scope)
		for _, id := range slices.DeleteFunc(slices.Clone(failed), func(id FileID) bool { return known[id] }) {
			r.Retries = append(r.Retries, retry{d.Kind.Scope, id})
		}
	}
	r.dropRetries()
}

// ofAllFiles turns the failure of a sample into one that only a drill of all files covers. It is
// for a sample whose failed files are not known.
func ofAllFiles(d ledger.Drill) ledger.Drill {
	return ledger.Drill{Kind: ledger.DrillKind{Scope: d.Kind.Scope, Scratch: d.Result == ledger.DrillScratch}, Result: d.Result, Time: d.Time}
}

// cover lets a drill that passed stand for all that it covers. A command that was tried by hand may be
// corrected, but only a schedule's own command stands for it.
func (r *record) cover(passed ledger.Drill) {
	r.Drills = slices.DeleteFunc(r.Drills, func(d ledger.Drill) bool {
		return d.Kind != passed.Kind && d.Every == 0 && passed.Kind.Covers(d.Kind)
	})
	for i := range r.Drills {
		d := &r.Drills[i]
		if d.Every == 0 || !passed.Kind.Covers(d.Kind) || d.Kind.Command && d.Kind.Check != passed.Kind.Check {
			continue
		}
		d.Result, d.Time, d.Took, d.Estimate = passed.Result, passed.Time, passed.Took, passed.Estimate
		d.Due = latestDue(*d, ledger.Time(d.Time))
	}
}

// latestDue is when a schedule is overdue whose last drill passed at a time.
func latestDue(d ledger.Drill, at time.Time) int64 {
	return ledger.Millis(at.Add(time.Duration(d.Every+d.Took)*time.Second + Grace))
}

func (r *record) retries(scope int64) map[FileID]bool {
	ids := map[FileID]bool{}
	for _, f := range r.Retries {
		if f.Scope == scope {
			ids[f.File] = true
		}
	}
	return ids
}

// dropRetries forgets the failed files of scopes that have no failed drill any more.
func (r *record) dropRetries() {
	r.Retries = slices.DeleteFunc(r.Retries, func(f retry) bool {
		return !slices.ContainsFunc(r.Drills, func(d ledger.Drill) bool { return d.Kind.Scope == f.Scope && d.Result.Failed() })
	})
}

// schedule expects a kind of drill at an interval, the first one at once.
func (r *record) schedule(kind ledger.DrillKind, every time.Duration, now time.Time) {
	if r.find(kind) == nil {
		r.put(ledger.Drill{Kind: kind, Result: ledger.DrillPlanned, Time: ledger.Millis(now)})
	}
	if d, seconds := r.find(kind), int64(every/time.Second); d != nil && d.Every != seconds {
		d.Every, d.Due, r.Changed = seconds, ledger.Millis(now.Add(Grace)), true
		r.Starts = slices.DeleteFunc(r.Starts, func(s start) bool { return s.Kind == kind })
	}
}

func (r *record) carryOver(from, to ledger.DrillKind, every time.Duration) {
	old := r.find(from)
	if old == nil || old.Every != int64(every/time.Second) {
		return
	}
	moved := *old
	if own := r.find(to); own != nil && own.Result.Failed() {
		moved = *own
	}
	moved.Kind, moved.Every, moved.Due = to, old.Every, old.Due
	r.Drills = slices.DeleteFunc(r.Drills, func(d ledger.Drill) bool { return d.Kind == from })
	r.Starts = slices.DeleteFunc(r.Starts, func(s start) bool { return s.Kind == from || s.Kind == to })
	r.put(moved)
	known := r.retries(to.Scope)
	for id := range r.retries(from.Scope) {
		if !known[id] {
			r.Retries = append(r.Retries, retry{to.Scope, id})
		}
	}
}

// due reports whether a scheduled drill is to run now, by this machine's clock. A clock that was set
// back does not put it off.
func (r *record) due(kind ledger.DrillKind, every time.Duration, now time.Time) bool {
	d, i := r.find(kind), slices.IndexFunc(r.Starts, func(s start) bool { return s.Kind == kind })
	if d == nil || i < 0 || d.Every != int64(every/time.Second) || d.Result == ledger.DrillNetwork {
		return true
	}
	if d.Result != ledger.DrillPassed {
		every = min(every, retryAfter)
	}
	since := now.Sub(ledger.Time(r.Starts[i].At))
	return since < 0 || since >= every-early
}

// settle takes a drill that began and never ended for a failure. The caller knows that none runs.
func (r *record) settle() {
	killed := r.Running
	if killed.Result == "" {
		return
	}
	r.end(killed, nil)
	if killed.Result != ledger.DrillUnfinished && killed.Kind.Sample > 0 {
		r.put(ofAllFiles(killed))
	}
}

// adopt takes in a report of this device that the record does not know: the record was lost, or
// replaced by an older copy. A failure in the record gives way only to a later failure.
func (r *record) adopt(report ledger.DrillReport) {
	for _, d := range report.Drills {
		own := r.find(d.Kind)
		known := own != nil && own.Result == d.Result && own.Time == d.Time
		if own == nil || own.Result == ledger.DrillPlanned || d.Time > own.Time && (d.Result.Failed() || !own.Result.Failed()) {
			r.put(d)
		} else if own.Every == 0 {
			own.Every, own.Due = d.Every, d.Due
		}
		if !known && mayHaveRetries(d) {
			r.put(ofAllFiles(d))
		}
	}
	r.Number, r.Changed = report.Number, true
}

// mayHaveRetries reports whether a sample may have left files to be retried. Any failure may have replaced
// the one that found them, except a command's: that runs only when all files are restored.
func mayHaveRetries(d ledger.Drill) bool {
	return d.Kind.Sample > 0 && d.Result.Failed() && d.Result != ledger.DrillCommand
}

// limitTimes corrects what a wrong clock wrote while no member could be asked for the time.
func (r *record) limitTimes(now time.Time) {
	for i := range r.Drills {
		d := &r.Drills[i]
		d.Time = min(max(d.Time, 0), ledger.Millis(now))
		if d.Every > 0 {
			d.Due = min(max(d.Due, 1), latestDue(*d, now))
		}
	}
}
