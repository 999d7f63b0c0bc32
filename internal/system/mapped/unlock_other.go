//go:build !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package mapped

import "os"

// unlock leaves it to the end of the process.
func unlock(*os.File) error { return nil }
