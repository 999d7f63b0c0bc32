package drillbook

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/vault/local"
)

// ErrNoRoom says that a report cannot take another kind of drill.
var ErrNoRoom = fmt.Errorf("%d kinds of drills of this device have failed or are scheduled", ledger.MaxDrills)

const (
	recordVersion = 1
	recordLimit   = 8 << 20
	recordSuffix  = ".log"
)

// Log is one device's drills on this machine. It is locked until Close. Every change survives a
// crash when its method returns nil; after an error it still holds in memory, and Sync enters it.
type Log struct {
	record
	path   string
	vault  ident.CID
	device ident.PrivateKey
	unlock func()
}

func logDir(h local.Home, vault ident.CID) string { return filepath.Join(h.Dir, "drills", vault.Hex()) }

func logPath(h local.Home, p local.Profile) string {
	return filepath.Join(logDir(h, p.Vault), p.Device.Public().String()+recordSuffix)
}

// Open locks a device's log, and waits for that as the options say. The error is local.ErrBusy
// while a drill runs.
func Open(ctx context.Context, h local.Home, p local.Profile, o local.Options) (*Log, error) {
	l := &Log{path: logPath(h, p), vault: p.Vault, device: p.Device}
	err := linkguard.MkdirAll(filepath.Dir(l.path), 0o700)
	if err == nil {
		l.unlock, err = local.LockFile(ctx, l.path+".lock", p.Name, o)
	}
	if err != nil {
		return nil, err
	}
	l.record = readRecord(l.path)
	l.settle()
	return l, nil
}

// Close unlocks the log.
func (l *Log) Close() { l.unlock() }

// readRecord returns an empty record for a missing file. A damaged file may have held a failure that
// was never entered, so it counts as one.
func readRecord(path string) (r record) {
	p, err := local.ReadLimited(path, recordLimit)
	if errors.Is(err, fs.ErrNotExist) || err == nil && wire.DecodeVersion(p, recordVersion, &r) == nil {
		return r
	}
	lost := ledger.Drill{Kind: ledger.DrillKind{Sample: 1}, Result: ledger.DrillError}
	if info, err := os.Stat(path); err == nil {
		lost.Time = ledger.Millis(info.ModTime())
	}
	return record{Drills: []ledger.Drill{lost}, Changed: true}
}

func (l *Log) save() error {
	l.V = recordVersion
	p, err := wire.Encode(l.record)
	if err == nil {
		err = atomicfile.WriteOwned(l.path, p, 0o600)
	}
	if err != nil {
		return fmt.Errorf("note the drill on this machine: %w", err)
	}
	return nil
}

// Knows reports whether a kind of drill has run or is scheduled.
func (l *Log) Knows(kind ledger.DrillKind) bool { return l.find(kind) != nil }

// Admit returns ErrNoRoom if the result of a kind of drill could not be kept.
func (l *Log) Admit(kind ledger.DrillKind) error {
	if !l.hasRoom(kind) {
		return ErrNoRoom
	}
	return nil
}

// Due reports whether a drill that is scheduled at an interval is to run. Now is this machine's time.
func (l *Log) Due(kind ledger.DrillKind, every time.Duration, now time.Time) bool {
	return l.due(kind, every, now)
}

// Retries returns the files that a sample of a scope must include.
func (l *Log) Retries(scope int64) map[FileID]bool { return l.retries(scope) }

// Begin notes that a drill runs, so that a killed one counts as failed. An interval above 0
// schedules it. Now is this machine's time.
func (l *Log) Begin(kind ledger.DrillKind, every time.Duration, now time.Time) error {
	if every > 0 {
		l.schedule(kind, every, now)
	}
	l.Running = ledger.Drill{Kind: kind, Result: ledger.DrillUnfinished, Time: ledger.Millis(now)}
	return l.save()
}

// Failing notes that the running sample could not restore a file. If it is killed before End names its
// files, only a drill of all files ends the alarm. DrillScratch stays once it is noted: it demands more.
func (l *Log) Failing(result ledger.DrillResult) error {
	if l.Running.Result == result || l.Running.Result == ledger.DrillScratch {
		return nil
	}
	l.Running.Result = result
	return l.save()
}

// Cancel takes Begin back. A schedule stays.
func (l *Log) Cancel() error {
	l.Running = ledger.Drill{}
	return l.save()
}

// End notes the result of the drill that began, and the files that it failed to restore.
func (l *Log) End(d ledger.Drill, failed []FileID) error {
	l.end(d, failed)
	return l.save()
}

// Schedule makes a kind of drill this device's only scheduled one.
func (l *Log) Schedule(kind ledger.DrillKind, every time.Duration, now time.Time) error {
	last, passed := l.lastScheduledPass(kind)
	l.unschedule()
	if err := l.Admit(kind); err != nil {
		return err
	}
	if l.schedule(kind, every, now); passed {
		l.countFrom(last, every, now)
	}
	return l.save()
}

// Scheduled reports whether a kind of drill has a schedule.
func (l *Log) Scheduled(kind ledger.DrillKind) bool {
	d := l.find(kind)
	return d != nil && d.Every > 0
}

// CarryOver moves a schedule with the given interval, if there is one, to another kind. Its deadline
// stays, and so does a failure of either kind. The drill is due at once: the last result may be another command's.
func (l *Log) CarryOver(from, to ledger.DrillKind, every time.Duration) error {
	l.carryOver(from, to, every)
	return l.save()
}

// Unschedule ends all schedules of this device, and returns how many. Failures stay.
func (l *Log) Unschedule() (int, error) {
	n := l.unschedule()
	return n, l.save()
}

func (l *Log) unschedule() (n int) {
	for i := range l.Drills {
		if d := &l.Drills[i]; d.Every > 0 {
			d.Every, d.Due, l.Changed, n = 0, 0, true, n+1
		}
	}
	l.Drills = slices.DeleteFunc(l.Drills, func(d ledger.Drill) bool { return d.Result == ledger.DrillPlanned })
	return n
}

// Dismiss ends the alarms of this device's failed drills, and returns how many. The report says
// that they were dismissed, not that they passed.
func (l *Log) Dismiss() (n int, err error) {
	for i := range l.Drills {
		if d := &l.Drills[i]; d.Result.Failed() {
			d.Result, l.Changed, n = ledger.DrillDismissed, true, n+1
		}
	}
	l.dropRetries()
	return n, l.save()
}

// Merge takes in what the members have of this device and the log lacks.
func (l *Log) Merge(ctx context.Context, m Members) { l.merge(ctx, m) }

func (l *Log) merge(ctx context.Context, m Members) (own shown, unsure error) {
	all, unsure := m.ask(ctx)
	if own = all[l.device.Public()]; own.report.Number > l.Number {
		l.adopt(own.report)
	}
	return own, unsure
}

// Sync merges, and enters the log as the device's next report if it differs from the last. It
// returns nil when enough members have that report, or there is nothing to report.
func (l *Log) Sync(ctx context.Context, m Members) error {
	own, err := l.merge(ctx, m)
	if err != nil {
		return err
	}
	if l.Changed || own.report.Number == l.Number && !slices.Equal(own.report.Drills, l.Drills) {
		l.limitTimes(m.Council.Now())
		l.Number, l.Changed = l.Number+1, false
		_ = l.save() // a full disk must not hold back the report
	}
	if l.Number == 0 || own.report.Number == l.Number && len(own.by) >= ledger.Proven(len(m.Council.InForce.Members)) {
		return nil
	}
	signed, err := ledger.SignDrillReport(l.device, ledger.DrillReport{Vault: l.vault, Number: l.Number, Drills: l.Drills})
	if err == nil {
		err = m.tell(ctx, signed)
	}
	if err != nil {
		l.Changed = true
		return errors.Join(err, l.save())
	}
	return nil
}
