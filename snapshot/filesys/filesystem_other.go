//go:build !linux

package filesys

import "os"

// TraitsOf knows no type of file system on these systems.
func TraitsOf(string) (traits, error) { return traits{}, nil }

// answersProbe makes a small call to the file system of a path, which may have been removed since.
func answersProbe(path string) bool {
	_, err := os.Stat(path)
	return err == nil || os.IsNotExist(err)
}
