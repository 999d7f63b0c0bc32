//go:build !linux

package putback

import "holdfast/internal/system/atomicfile"

// flush makes the new name of what was moved durable.
func flush(path string) error { return atomicfile.SyncAbove(path) }
