package drill

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/catalog"
	"holdfast/vault/drillbook"
	"holdfast/vault/failure"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// ErrNotDue says that a scheduled drill has not run, because the last one is recent enough.
var ErrNotDue = errors.New("the drill is not due")

// Drill is one run of a plan on this machine.
type Drill struct {
	Plan
	Home    local.Home
	Profile local.Profile // of the device that reports; it may be zero if Guardians is set
	Options local.Options

	// Progress, if set, is called when reading begins, and what it returns when reading ends.
	Progress func(*Progress) (stop func())

	failing func(ledger.DrillResult) // if set, is told at once that a sample could not restore a file
}

// Run performs the drill, notes its result on this machine and enters it into the ledger. The error
// says why it failed. Without a Result in the outcome nothing was noted: the drill was not due, was
// interrupted, or could not begin.
func (d Drill) Run(ctx context.Context) (Outcome, error) {
	d.Options = d.Options.WithDefaults()
	if len(d.Profile.Identities) == 0 {
		if d.Guardians == nil {
			return Outcome{}, fmt.Errorf("%w: it can add backups but not read them", replica.ErrNoRight)
		}
		out, err := d.rehearse(ctx, nil)
		out.NotEntered = errors.New("this machine is not a device that may read the vault")
		return out, err
	}
	log, err := drillbook.Open(ctx, d.Home, d.Profile, d.Options)
	if err != nil {
		return Outcome{}, err
	}
	defer log.Close()
	return d.logged(ctx, log)
}

func (d Drill) logged(ctx context.Context, log *drillbook.Log) (Outcome, error) {
	kind := d.Kind(d.Profile.Device)
	d.carryOver(ctx, log, kind)
	if d.Every > 0 && !log.Due(kind, d.Every, d.Options.Now()) {
		d.forward(ctx, log)
		return Outcome{}, ErrNotDue
	}
	if err := log.Admit(kind); err != nil {
		return Outcome{}, err
	}
	d.warnOf(log.Begin(kind, d.Every, d.Options.Now()))
	d.forward(ctx, log)
	d.failing = func(result ledger.DrillResult) { d.warnOf(log.Failing(result)) }
	out, err := d.rehearse(ctx, log.Retries(kind.Scope))
	if out.Result == "" || mistyped(err) && !log.Knows(kind) {
		d.warnOf(log.Cancel())
		return Outcome{}, err
	}
	d.enter(ctx, log, kind, &out)
	return out, err
}

// carryOver gives a job the schedule that is noted under its former kind, here or with the members.
// Several plans share a former kind, so a drill by hand takes none, nor does a job that has its own.
func (d Drill) carryOver(ctx context.Context, log *drillbook.Log, kind ledger.DrillKind) {
	former := d.formerKind(d.Profile.Device)
	if d.Every == 0 || former == kind || log.Scheduled(kind) {
		return
	}
	_ = d.Update(ctx, log, func(time.Time) error { // forward tries again to enter it
		d.warnOf(log.CarryOver(former, kind, d.Every))
		return nil
	})
}

// forward lets a scheduled job enter what the members lack: nothing else may run on this machine, and
// the next drill may be killed like the last.
func (d Drill) forward(ctx context.Context, log *drillbook.Log) {
	if d.Every > 0 && log.Changed {
		_ = d.Update(ctx, log, func(time.Time) error { return nil }) // the job's next start tries again
	}
}

// mistyped reports whether a plan, or one of its devices, hosts or tags, chooses no snapshot. That is a failure
// only of a drill that has run before or is scheduled.
func mistyped(err error) bool {
	return errors.Is(err, catalog.ErrNoSnapshot) || errors.Is(err, catalog.ErrManyPaths) || errors.Is(err, history.ErrNoDevice) || errors.Is(err, history.ErrManyDevices)
}

// enter notes an outcome on this machine, and with the members if they can be reached.
func (d Drill) enter(ctx context.Context, log *drillbook.Log, kind ledger.DrillKind, out *Outcome) {
	end := func(now time.Time) {
		result := ledger.Drill{Kind: kind, Result: out.Result, Time: ledger.Millis(now), Took: seconds(out.Took), Estimate: seconds(out.Estimate)}
		d.warnOf(log.End(result, out.failed))
	}
	if out.Result == ledger.DrillNetwork {
		out.NotEntered = fmt.Errorf("%w (%w)", ErrNotEntered, poll.ErrNetwork)
		end(d.Options.Now())
		return
	}
	out.NotEntered = d.Update(ctx, log, func(now time.Time) error { end(now); return nil })
}

// ErrNotEntered says that a change was made on this machine, and too few members have it.
var ErrNotEntered error = failure.WorkError{Work: "a later status, watch or drill enters it"}

// Update changes a log and enters it into the ledger. Change is called once, with the members' time
// if they answer. The error is its own, or ErrNotEntered with its cause.
func (d Drill) Update(ctx context.Context, log *drillbook.Log, change func(now time.Time) error) error {
	o := d.Options.WithDefaults()
	o.Reads, o.Warn = true, nil // the drill has given the same warnings
	rep, err := replica.Open(ctx, d.Home, d.Profile.Name, o)
	if err == nil {
		defer rep.Close()
		if _, err = rep.Sync(ctx); err == nil {
			o.Now = rep.Options.Now
			log.Merge(ctx, drillbook.MembersOf(rep))
		}
	}
	if err := change(o.Now()); err != nil {
		return err
	}
	if err == nil {
		err = log.Sync(ctx, drillbook.MembersOf(rep))
	}
	if err != nil {
		return fmt.Errorf("%w (%w)", ErrNotEntered, err)
	}
	return nil
}

func (d Drill) warnOf(err error) {
	if err != nil {
		d.Options.Warn(err.Error())
	}
}

// seconds rounds up, and stays within what a report holds.
func seconds(d time.Duration) int64 {
	return int64((min(max(d, 0), 10*365*24*time.Hour) + time.Second - 1) / time.Second)
}
