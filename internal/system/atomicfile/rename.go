package atomicfile

import "os"

// Rename is os.Rename that also replaces a file which a reader has open. Windows refuses that, so there it
// waits for the reader, at most 10 seconds. It flushes nothing.
func Rename(from, to string) error {
	return despiteReaders(func() error { return rename(from, to) }, func() (os.FileInfo, error) { return os.Lstat(to) })
}

// RenameIn is Rename within a root.
func RenameIn(root *os.Root, from, to string) error {
	return despiteReaders(func() error { return root.Rename(from, to) }, func() (os.FileInfo, error) { return root.Lstat(to) })
}
