package recovercmd

import (
	"context"

	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/restoring"
)

// checkApart refuses paths inside a volume.
func (d *deadDisks) checkApart(f restoring.Flags, copyTo string) error {
	if err := d.apart.Check(d.set, f.Options.Target, f.Report, copyTo); err != nil {
		return exit.UsageError(err)
	}
	if v := d.set.OriginalBelow(copyTo); copyTo != "" && v != nil {
		d.Warn("--copy-to %s contains the volume %s, which may be read again after it is copied", copyTo, v.Dir)
	}
	return nil
}

// checkNames refuses a restore that would reach a volume below the target.
func (d *deadDisks) checkNames(ctx context.Context, f offlineFlags) (err error) {
	if f.objects {
		return nil // a file that is renamed into place follows no link
	}
	if f.bucket != "" {
		return nil // its names are known when the table has been read
	}
	if f.snapshot == "" {
		err = d.apart.CheckHosts(ctx, d.Vault)
	} else if snap, sub, unknown := d.named(f.snapshot); unknown == nil { // the restore reports that
		err = d.apart.CheckSnapshot(ctx, d.Vault, snap, sub)
	}
	if err != nil {
		return exit.Usagef("--target %w; choose another folder", err)
	}
	return nil
}
