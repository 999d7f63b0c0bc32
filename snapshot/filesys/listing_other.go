//go:build !linux

package filesys

import "os"

// readEntries reads the next entries of a folder, or returns io.EOF. Their inodes stay unknown.
func readEntries(dir *os.File) (all EntryList, _ error) {
	const atOnce = 512
	names, err := dir.Readdirnames(atOnce)
	for _, name := range names {
		all = append(all, Entry{name: name})
	}
	return all, err
}
