//go:build !unix

package owner

import "os"

// NoFollow says nothing.
const NoFollow = 0

// Give does nothing: what is made in a folder belongs to whom the folder says.
func Give(*os.File, string) error { return nil }

// Take does nothing, likewise.
func Take(string) error { return nil }

// Hand does nothing, likewise.
func Hand(string, string) error { return nil }

func of(string) (uid, gid int, ok bool) { return 0, 0, false }
