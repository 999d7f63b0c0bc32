//go:build !windows

package atomicfile

import "os"

func rename(from, to string) error { return os.Rename(from, to) }

// despiteReaders tries once: an open file is no obstacle here.
func despiteReaders(try func() error, _ func() (os.FileInfo, error)) error { return try() }
