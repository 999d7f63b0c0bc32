//go:build !linux

package archiver

import "os"

func writeBack(*os.File, bool) error { return nil }
