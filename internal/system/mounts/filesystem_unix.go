//go:build unix

package mounts

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// fileSystemOf names the file system of a folder; "" if the folder is missing.
func fileSystemOf(dir string) string {
	var info unix.Stat_t
	if unix.Stat(dir+"/.", &info) != nil { // the dot wakes an automounter
		return ""
	}
	return fmt.Sprint(info.Dev)
}
