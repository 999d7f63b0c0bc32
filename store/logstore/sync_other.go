//go:build !linux

package logstore

import "os"

// syncData flushes a file's bytes and its length.
func syncData(f *os.File) error { return f.Sync() }
