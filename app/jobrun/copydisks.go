package jobrun

import (
	"context"
	"slices"
	"time"

	"holdfast/offsite/destination"
	"holdfast/vault/jobs"
)

// This file holds the rule for a copy's disk that the hooks before and after mount and unmount. The after hook may
// also restart a service, so the job does not update the copy first. With the key unmount it does: see jobDisks.
//
// SPEC: A job updates the copies after its `after` hook, so that no stopped service waits for an upload.

// stopBeforeHook is how long an after hook waits for a run to let go of a disk. That usually takes under a second.
const stopBeforeHook = 5 * time.Second

// hookedDisks follows the disks of a vault's copies through one run of a job.
type hookedDisks struct {
	Runner
	job    jobs.Job
	vault  string // its name; empty if there is nothing to follow
	copies destination.Book

	atStart, atBackup []string // the IDs of the copies whose disks were there
	backedUp          time.Time
}

func (r Runner) watchDisks(j jobs.Job) *hookedDisks {
	d := &hookedDisks{Runner: r, job: j}
	p, noVault := ProfileOf(r.Home, j)
	if noVault == nil && j.Text(jobs.After) != "" && j.Text(jobs.Unmount) == "" { // the backup reports that error
		d.vault, d.copies = p.Name, destination.Open(r.Home, p)
		d.atStart = d.present()
	}
	return d
}

func (d *hookedDisks) present() (ids []string) {
	if d.vault == "" {
		return nil
	}
	records, _ := d.copies.List() // status tells of those that cannot be read
	for _, r := range records {
		if r.Address.IsFolder() && !destination.IsAway(r.Address.Folder()) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// release comes before the after hook. Another run, such as the hourly check's, may have found a disk that the before
// hook has mounted, and would keep it from being unmounted.
func (d *hookedDisks) release(ctx context.Context) {
	d.atBackup = d.present()
	if slices.ContainsFunc(d.atBackup, func(id string) bool { return !slices.Contains(d.atStart, id) }) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopBeforeHook)
		defer cancel()
		_ = d.copies.Stop(ctx) // the hook reports a disk that stays busy
	}
	d.backedUp = d.Now()
}

// warnOfMissed names each copy that the after hook has taken away without a run.
func (d *hookedDisks) warnOfMissed() {
	now := d.present()
	for _, id := range d.atBackup {
		r, err := d.copies.Load(id)
		if err != nil || slices.Contains(now, id) || !r.Attempt.Before(d.backedUp) {
			continue
		}
		d.warn("the off-site copy %s was not updated, because the after hook of job %s has unmounted its disk first", r.Address, d.job.Name)
		d.warn("%s", moveToUnmount(d.job))
	}
}
