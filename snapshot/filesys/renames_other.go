//go:build !linux

package filesys

import "os"

func hidesReplaced(*os.File) bool { return false }

func watchRenames(*Folder) (arrived func() []string) { return func() []string { return nil } }
