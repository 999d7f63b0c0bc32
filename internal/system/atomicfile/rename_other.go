//go:build !windows

package atomicfile

import (
	"os"

	"holdfast/internal/system/linkguard"
)

func rename(from, to string) error { return linkguard.Rename(from, to) }

// despiteReaders tries once: an open file is no obstacle here.
func despiteReaders(try func() error, _ func() (os.FileInfo, error)) error { return try() }
