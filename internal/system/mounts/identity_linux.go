package mounts

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// byUUID has a link to each device with a file system, if udev runs.
const byUUID = "/dev/disk/by-uuid"

// Identity returns a name of a folder's file system that lasts across mounts, and that no other disk has. It is empty
// if there is none. Formatting a disk changes it.
func Identity(dir string) string {
	plain, err := resolve(dir)
	if err != nil {
		return ""
	}
	m := mountOf(plain)
	// The others derive their f_fsid from the device's number, which the next disk in the same socket gets too.
	if !slices.Contains([]string{"ext2", "ext3", "ext4", "btrfs", "zfs", "tmpfs"}, m.kind) {
		return uuidOf(m.source)
	}
	var info unix.Statfs_t
	if unix.Statfs(plain, &info) != nil || info.Fsid == (unix.Fsid{}) {
		return ""
	}
	return fmt.Sprintf("%08x%08x", uint32(info.Fsid.Val[0]), uint32(info.Fsid.Val[1]))
}

func uuidOf(device string) string {
	if !filepath.IsAbs(device) {
		return ""
	}
	mounted, err := os.Stat(device)
	links, _ := os.ReadDir(byUUID) // without them there is no identity
	for _, link := range links {
		if linked, unread := os.Stat(filepath.Join(byUUID, link.Name())); err == nil && unread == nil && os.SameFile(mounted, linked) {
			return link.Name()
		}
	}
	return ""
}
