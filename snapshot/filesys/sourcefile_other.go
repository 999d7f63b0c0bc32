//go:build !linux

package filesys

import "os"

func hideFromChildren(*os.File) {}

func readCached(*os.File, []byte, int64) int { return 0 }
