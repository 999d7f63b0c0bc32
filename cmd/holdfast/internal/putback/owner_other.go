//go:build !unix

package putback

import "io/fs"

// giveLike does nothing where a new folder inherits its rights.
func giveLike(string, fs.FileInfo) {}
