package backupcmd

import (
	"path/filepath"
	"slices"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/system/subpath"
	"holdfast/snapshot"
)

// excuseOwnPatterns keeps a backup from naming the patterns that setup writes into a job, if they match nothing.
// They are for holdfast's own folders and the kit, of which some come only later, and others are left out anyway.
func excuseOwnPatterns(m *snapshot.Matcher, patterns []string) {
	h, noHome := cli.Home()
	if noHome != nil || !slices.ContainsFunc(patterns, filepath.IsAbs) {
		return
	}
	own := slices.Concat(setup.OwnFolders(h), setup.LastKit(h).Files())
	for _, pattern := range patterns {
		isSame := func(path string) bool { // the names come first: a user's pattern may be for a share that hangs
			return filepath.Base(path) == filepath.Base(pattern) && subpath.Resolved(path) == subpath.Resolved(pattern)
		}
		if filepath.IsAbs(pattern) && slices.ContainsFunc(own, isSame) {
			m.Excuse(snapshot.Typed(pattern))
		}
	}
}
