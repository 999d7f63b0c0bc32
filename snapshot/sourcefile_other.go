//go:build !linux

package snapshot

import "os"

func hideFromChildren(*os.File) {}

func readCached(*os.File, []byte, int64) int { return 0 }
