//go:build !linux && !windows

package mounts

// Identity is empty on this system: its f_fsid follows the device's number, which the next disk gets too.
func Identity(string) string { return "" }
