//go:build !linux

package filesys

import "holdfast/snapshot"

// Birth is unknown: on these systems a local disk is not told from a share.
func (f *Folder) Birth(string) (_ snapshot.Time, known bool) { return snapshot.Time{}, false }
