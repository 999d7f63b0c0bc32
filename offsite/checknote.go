package offsite

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/vault/local"
)

// This file holds what a check leaves on the machine that keeps the copy up.
//
// SPEC: On the vault's machine, a check that finds objects missing or damaged raises the same alarm as a run.

// ErrChanged says that a run has changed a copy while it was checked, so the findings may be false.
var ErrChanged = errors.New("a run has changed the copy during the check")

// Findings are the result of a check of one place.
type Findings struct {
	At      remote.Address
	Reports []Report
	Err     error
}

// Own is a copy that this machine keeps up, as it was before a check began.
type Own struct {
	Config Config
	Record destination.Record
}

// OwnCopies returns those of all vaults of a home. A check needs no home, so what cannot be read is left out.
func OwnCopies(h local.Home, now func() time.Time) (all []Own) {
	names, _ := h.Names()
	for _, name := range names {
		p, err := h.Load(name)
		if err != nil {
			continue
		}
		c := Config{Home: h, Profile: p, Options: local.Options{Now: now}}
		records, _ := c.Book().List()
		for _, r := range records {
			all = append(all, Own{c, r})
		}
	}
	return all
}

// NoteLostData is NoteCheck for a restore that could not read a snapshot at a place. It does not know which objects
// are at fault, so it counts one as damaged.
func NoteLostData(ctx context.Context, own Own, at remote.Address) error {
	report := Report{Vault: own.Record.Vault, Newest: own.Record.Complete, Damaged: 1}
	_, err := NoteCheck(ctx, own.Config, own.Record, Findings{At: at, Reports: []Report{report}})
	return err
}

// NoteCheck adds a check's findings to the record of a destination, which was read before the check began. It returns
// the record as it is then. The error is destination.ErrUnknown if the check was of another place, or says nothing of
// this one. After ErrChanged the next run verifies the copy, and after destination.ErrBusy nothing is noted.
func NoteCheck(ctx context.Context, c Config, before destination.Record, f Findings) (destination.Record, error) {
	isMeant, gone := f.locate(c, before)
	if !isMeant {
		return before, destination.ErrUnknown
	}
	report := f.reportOn(c, before)
	isSound := gone == nil && report.Missing+report.Damaged == 0
	if isSound || !before.IsComplete() { // an unfinished copy counts for nothing anyway
		return before, nil
	}
	book := c.Book()
	end, err := book.Turn(ctx, before.ID)
	if err != nil {
		return before, err
	}
	defer end()
	r, err := book.Load(before.ID)
	if err != nil {
		return before, err
	}
	isUnchanged := r.Objects == before.Objects && r.Bytes == before.Bytes && r.Harm == before.Harm && r.Verified.Equal(before.Verified)
	r.Verified = time.Time{} // so the next run lists the copy, and mends it
	switch {
	case gone != nil:
		r.Failure = failureOf(gone, r.Failure, c.now())
	case isUnchanged:
		addHarm(&r.Copy, report)
	default:
		return r, errors.Join(ErrChanged, book.Save(r))
	}
	return r, book.Save(r)
}

// locate reports whether the check has looked at a destination. Gone says why the copy is no longer there.
// A folder is found as a run finds it, since disks may share a path, and a duplicate has the same marker.
func (f Findings) locate(c Config, r destination.Record) (isMeant bool, gone error) {
	hasEnded := f.Err == nil || errors.Is(f.Err, ErrNoCopy)
	isThere := r.Address.SamePlace(f.At)
	if !r.Address.IsFolder() || !f.At.IsFolder() {
		if errors.Is(f.Err, remote.ErrNoBucket) {
			return isThere, f.Err
		}
		return isThere && hasEnded, nil
	}
	if !isThere && IDIn(f.At) != r.ID {
		return false, nil
	}
	found, err := findDisk(c, r, 0)
	if err != nil {
		isGone := errors.Is(err, ErrWiped) || errors.Is(err, errUnmarked)
		return isThere && isGone, err
	}
	found.Close()
	return hasEnded && isSameFolder(found.at, f.At), nil
}

func isSameFolder(a, b remote.Address) bool {
	one, err := os.Stat(a.Folder())
	other, absent := os.Stat(b.Folder())
	return err == nil && absent == nil && os.SameFile(one, other)
}

// reportOn also counts as missing what only this machine knows to have been there.
func (f Findings) reportOn(c Config, r destination.Record) Report {
	i := slices.IndexFunc(f.Reports, func(report Report) bool { return report.Vault == r.Vault })
	if i < 0 {
		return Report{Missing: int(r.Objects)}
	}
	report := f.Reports[i]
	hasLostSnapshots := report.Newest.IsZero() && hadData(c.Book().InventoryFile(r.ID), r.Vault)
	if report.Unfinished || hasLostSnapshots {
		report.Missing = max(report.Missing, 1)
	}
	return report
}

func hadData(inventoryFile string, vault ident.CID) bool {
	for o, it := range loadInventory(inventoryFile, vault).all() {
		if o.Kind == layout.Shard && it.isKept() {
			return true
		}
	}
	return false
}

// addHarm counts nothing twice when a check is repeated. A check mends nothing, so only a friend's listing
// traces the damage that it finds: any other takes a full read.
func addHarm(c *destination.Copy, report Report) {
	untraced := max(c.Harm.Damaged-c.Traced, report.Damaged-report.Reported)
	c.Traced = max(c.Traced, report.Reported)
	c.Harm.Missing, c.Harm.Damaged = max(c.Harm.Missing, report.Missing), c.Traced+untraced
}
