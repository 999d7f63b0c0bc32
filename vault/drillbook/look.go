package drillbook

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/local"
)

// Entry is a device's last drill of one kind.
type Entry struct {
	ledger.Drill
	By      ident.PublicKey
	Device  string // its name; empty if that is not known
	Entered bool   // a member shows it; otherwise only this machine knows of it
}

// Overdue reports whether a scheduled drill has not passed in time.
func (e Entry) Overdue(now time.Time) bool { return e.Every > 0 && now.After(ledger.Time(e.Due)) }

// Alarm reports whether the drill failed or is overdue.
func (e Entry) Alarm(now time.Time) bool { return e.Result.Failed() || e.Overdue(now) }

// Standing is what is known of a vault's drills: alarms first, then the newest first.
type Standing struct {
	Entries []Entry
	Now     time.Time
}

// Alarms returns the drills that failed or are overdue.
func (s Standing) Alarms() []Entry {
	return slices.DeleteFunc(slices.Clone(s.Entries), func(e Entry) bool { return !e.Alarm(s.Now) })
}

// Look joins the members' reports with this machine's logs. It also returns an error if too few
// members answered to rule out other drills. A member of a version without drills counts as having none.
func Look(ctx context.Context, h local.Home, m Members) (Standing, error) {
	all, unsure := m.ask(ctx)
	var entries []Entry
	for device, r := range localRecords(ctx, h, m.Council.InForce.ID()) {
		_, _, revoked := m.Council.Grant(device)
		if s := all[device]; !revoked && (r.Changed || r.Number > s.report.Number) {
			entries = append(entries, entriesOf(device, r.Drills, s.report.Drills)...)
			if r.Number >= s.report.Number { // otherwise the log is an old copy, and hides nothing
				delete(all, device)
			}
		}
	}
	for device, s := range all {
		entries = append(entries, entriesOf(device, s.report.Drills, s.report.Drills)...)
	}
	for i := range entries {
		g, _, _ := m.Council.Grant(entries[i].By)
		entries[i].Device = g.Name
	}
	return standingOf(entries, m.Council.Now()), unsure
}

// LookHere is Look when no member answers: it returns the failures in this machine's logs. It cannot
// say what is overdue, since only the members' clocks count.
func LookHere(ctx context.Context, h local.Home, vault ident.CID, now time.Time) Standing {
	var entries []Entry
	for device, r := range localRecords(ctx, h, vault) {
		entered := r.Drills
		if r.Changed {
			entered = nil
		}
		entries = append(entries, entriesOf(device, r.Drills, entered)...)
	}
	return standingOf(slices.DeleteFunc(entries, func(e Entry) bool { return !e.Result.Failed() }), now)
}

// Forward enters what a device's log has and the members lack, such as a drill that was killed or
// failed without a network. It does nothing without a log, or while a drill runs.
func Forward(ctx context.Context, h local.Home, p local.Profile, m Members) error {
	if _, err := os.Stat(logPath(h, p)); err != nil || ledger.MayDrill(m.Council.Grant(p.Device.Public())) != nil {
		return nil
	}
	l, err := Open(ctx, h, p, local.Options{})
	if errors.Is(err, local.ErrBusy) {
		return nil
	}
	if err != nil {
		return err
	}
	defer l.Close()
	return l.Sync(ctx, m)
}

// localRecords reads the logs of all of this machine's devices in a vault.
func localRecords(ctx context.Context, h local.Home, vault ident.CID) map[ident.PublicKey]record {
	files, _ := os.ReadDir(logDir(h, vault)) // none before the first drill
	all := map[ident.PublicKey]record{}
	for _, f := range files {
		name, isLog := strings.CutSuffix(f.Name(), recordSuffix)
		if device, err := ident.ParsePublicKey(name); err == nil && isLog {
			all[device] = settledRecord(ctx, filepath.Join(logDir(h, vault), f.Name()))
		}
	}
	return all
}

// settledRecord reads a log. A drill that began has failed, unless its process holds the lock.
func settledRecord(ctx context.Context, path string) record {
	unlock, err := local.LockFile(ctx, path+".lock", "", local.Options{})
	if err == nil {
		defer unlock()
	}
	r := readRecord(path)
	if !errors.Is(err, local.ErrBusy) {
		r.settle()
	}
	return r
}

func entriesOf(device ident.PublicKey, drills, entered []ledger.Drill) (out []Entry) {
	for _, d := range drills {
		out = append(out, Entry{Drill: d, By: device, Entered: slices.Contains(entered, d)})
	}
	return out
}

func standingOf(entries []Entry, now time.Time) Standing {
	rank := func(e Entry) int {
		if e.Alarm(now) {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(entries, func(a, b Entry) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Time, a.Time), a.By.Compare(b.By))
	})
	return Standing{entries, now}
}
