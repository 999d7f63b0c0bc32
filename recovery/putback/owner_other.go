//go:build !unix

package putback

import "io/fs"

// giveLike does nothing where a new folder inherits its rights.
func giveLike(string, fs.FileInfo) {}

// mayFill leaves it to the move to find that out.
func mayFill(string) bool { return true }

func checkPrivate(string) error { return nil }
