//go:build !linux

package snapshot

import "os"

func hidesReplaced(*os.File) bool { return false }

func watchRenames(*folder) (arrived func() []string) { return func() []string { return nil } }
