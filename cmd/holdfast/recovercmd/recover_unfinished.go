package recovercmd

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/internal/ident"
	"holdfast/recovery/disks"
	"holdfast/recovery/download"
	"holdfast/recovery/offline"
	"holdfast/vault/catalog"
)

// This file ends a recovery from a copy whose first upload has not finished.

// findUnfinished looks for such a copy among the volumes of --offline. Another disk may have what it lacks.
func (d *deadDisks) findUnfinished(ctx context.Context, volumes []*disks.Volume) {
	isOnDisks := func(entry ident.CID) bool {
		return slices.ContainsFunc(d.Snapshots, func(s offline.Snapshot) bool { return s.Link.CID == entry })
	}
	for _, v := range volumes {
		u, err := download.UnfinishedIn(ctx, v.Dir, d.ID)
		if err != nil {
			d.Warn("cannot tell whether the first upload to %s has finished: %v", v.Dir, err)
		}
		u.Awaited = slices.DeleteFunc(u.Awaited, isOnDisks)
		found := fromcopy.Unfinished{Unfinished: u, Address: v.Dir}
		found.Print(d.App, v.Dir)
		if found.LacksNewest() {
			d.unfinished = found
			return
		}
	}
}

// wasOnItsWay reports whether an upload ended before a snapshot had arrived. Its metadata can be there before
// its data, and its entry comes last. On a damaged ledger, the entry may be lost instead.
func (d *deadDisks) wasOnItsWay(s offline.Snapshot) bool {
	return s.Proof == offline.NoEntry && d.Findings.Damaged+d.Findings.Gaps == 0
}

// isArriving is wasOnItsWay for a first upload.
func (d *deadDisks) isArriving(s offline.Snapshot) bool {
	return d.unfinished.LacksNewest() && d.wasOnItsWay(s)
}

// wereInterrupted reports whether there are incomplete or unarrived snapshots, and all of them were on their way.
func (d *deadDisks) wereInterrupted(incomplete []catalog.Snapshot) bool {
	hadArrived := func(s catalog.Snapshot) bool { return !d.wasOnItsWay(d.Describe(s)) }
	return len(incomplete)+len(d.offsite.Unarrived) > 0 && !slices.ContainsFunc(incomplete, hadArrived)
}

// passOverArriving keeps such snapshots from being chosen in the place of those that have arrived.
// It also marks them as released, since a recovery takes the objects of an abandoned snapshot that has no entry.
func (d *deadDisks) passOverArriving() {
	for i, s := range d.Snapshots {
		if d.isArriving(s) {
			d.Snapshots[i].Abandoned, d.Snapshots[i].Released = true, true
		}
	}
}

// signsOfLoss leaves out what the upload explains: it has left segments without their entry.
func (d *deadDisks) signsOfLoss(c offline.Choice) offline.Signs {
	if d.unfinished.LacksNewest() {
		return offline.Signs{Entries: c.Newer.Entries}
	}
	return c.Newer
}

// judgeUnfinished leaves a listing and a named snapshot their results, and a failure of another cause its own.
func (d *deadDisks) judgeUnfinished(f offlineFlags, err error) error {
	isAsked := f.list || f.namesSnapshot()
	endedEarly := errors.Is(err, errPlanned) || errors.Is(err, context.Canceled)
	if !d.unfinished.LacksNewest() || isAsked || endedEarly {
		return err
	}
	switch {
	case err == nil:
		return d.errUnfinished(f, "what has arrived "+f.restored()+", but the newest backups are missing")
	case d.isAbsent(f, err):
		return d.errUnfinished(f, "nothing was restored")
	}
	return err
}

// isAbsent reports whether a recovery has failed because nothing of the wanted kind has arrived.
func (d *deadDisks) isAbsent(f offlineFlags, err error) bool {
	if kind := exit.Explain(err).Exit; kind != exit.Lost && kind != exit.Failed {
		return false
	}
	switch {
	case f.bucket != "":
		return !d.HasBuckets()
	case f.objects:
		return len(d.Objects()) == 0
	}
	return !slices.ContainsFunc(d.Listed(), func(s offline.Snapshot) bool { return s.Proof != offline.NoEntry })
}

// errUnfinished names a new target, so that the files of two vaults do not mix.
func (d *deadDisks) errUnfinished(f offlineFlags, done string) error {
	wanted := slices.Concat(repeated("--as-of", f.offsite.AsOf), repeated("--bucket", f.bucket), repeated("--snapshot", f.snapshot))
	if f.objects {
		wanted = append(wanted, "--objects")
	}
	target := filepath.Clean(f.restore.Options.Target)
	if name := filepath.Base(target); name == "." || name == ".." || name == string(filepath.Separator) {
		target = filepath.Join(target, "vault")
	}
	return d.unfinished.Err(done, append(wanted, "--target", target+"-earlier")...)
}
