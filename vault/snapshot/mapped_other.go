//go:build !linux

package snapshot

import "os"

func exposeMappedWrites(*os.File, Time) {}
