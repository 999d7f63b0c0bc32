//go:build !windows

package index

// sizeLimit sets no limit: here a file that fails to grow can still be read.
func sizeLimit(string) int { return 0 }
