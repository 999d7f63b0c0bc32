package mounts

import (
	"os"
	"slices"
)

// ComesWithLogin reports whether a user's home seems to be mounted by the login, as an encrypted one is.
// It knows that only on Linux.
func ComesWithLogin(home string) bool {
	fstab, _ := os.ReadFile("/etc/fstab") // not every system has one
	return mountOf(home).comesWithLogin(home, listedIn(string(fstab)))
}

// comesWithLogin leaves out shares, which an automounter brings, and datasets, which ZFS mounts at boot.
func (m mount) comesWithLogin(home string, listed []string) bool {
	return home != "/" && m.point == home && !slices.Contains(listed, home) && !m.isShare() && m.kind != "zfs"
}
