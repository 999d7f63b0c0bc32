//go:build !unix

package relocate

import (
	"io/fs"
	"os"
)

// These systems have no root, and so no nodeUser.

func ownerOf(fs.FileInfo) *nodeUser { return nil }

func (*nodeUser) owns(fs.FileInfo) bool { return true }

func (*nodeUser) mayRead(fs.FileInfo) bool { return true }

func (*nodeUser) takeAll(*os.Root) error { return nil }

func (*nodeUser) takeNew(*os.File) {}

func (*nodeUser) takeEmpty(*os.Root, string) error { return nil }
