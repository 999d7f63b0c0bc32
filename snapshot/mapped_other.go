//go:build !linux

package snapshot

import "os"

func writeBack(*os.File, bool) error { return nil }
