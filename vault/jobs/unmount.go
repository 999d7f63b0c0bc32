package jobs

import (
	"errors"
	"io/fs"
	"path/filepath"
	"time"

	"holdfast/internal/system/linkguard"
)

// This file holds the record of a disk of the store that a job has unmounted.

const (
	unmountedFile = "unmounted.json"
	// unscheduledAbsence is how long a disk may stay away if no missed run would be noticed.
	unscheduledAbsence = 8 * 24 * time.Hour
)

// SetUnmounted records the folders of the store that a job's hooks have taken away.
func (b Book) SetUnmounted(job string, folders []string) error {
	if len(folders) > 0 {
		return b.write(job, unmountedFile, folders)
	}
	if err := linkguard.Remove(filepath.Join(b.dir, job, unmountedFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// ExcusesDisk reports whether the folders in Unmounted may be away without an alarm. The job's own alarm stands in.
//
// SPEC: A job without an installed schedule excuses the disk for eight days.
func (s State) ExcusesDisk() bool {
	isWatched := !s.Schedule.IsZero() || s.Now.Sub(s.Started).Abs() < unscheduledAbsence
	return len(s.Unmounted) > 0 && isWatched
}
