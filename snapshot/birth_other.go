//go:build !linux

package snapshot

// birth is unknown: on these systems a local disk is not told from a share.
func (f *folder) birth(string) (_ Time, known bool) { return Time{}, false }
