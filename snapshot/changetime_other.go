//go:build !windows

package snapshot

import "io/fs"

// changeTime is not needed: such a system says it with all else of a file.
func (f *folder) changeTime(string, fs.FileInfo) Time { return Time{} }
