package backupdir

import (
	"os"
	"path/filepath"
)

// InWayOfCopy returns an entry of a folder that is not holdfast's, but would count as part of an off-site copy there.
// Backups and restores would then pass over it. The name is empty if there is none.
func InWayOfCopy(dir string) string {
	const digestLength = 64
	hasVault := hasEntry(filepath.Join(dir, "ledger"), func(name string) bool { return len(name) == digestLength })
	if Of(dir) != 0 || hasVault { // it is a copy already, or what is left of one
		return ""
	}
	for _, name := range []string{shardsName, "ledger", "spare", "probe"} {
		if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
			return name
		}
	}
	return ""
}
