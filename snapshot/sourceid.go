package snapshot

import (
	"slices"

	"holdfast/seal"
)

// SourceID names what is backed up, a host and its paths, so that the snapshots
// of one source are found without saying its name: the `source` of an entry
// (docs/spec/format.md, section 6). The order of paths does not matter.
func SourceID(keys seal.Keys, host string, paths []string) [16]byte {
	size := len(host) + 1 // a list may have 64 MiB, and a growing copy would take several times that
	for _, p := range paths {
		size += len(p) + 1
	}
	paths = slices.Clone(paths)
	slices.Sort(paths)
	named := append(append(make([]byte, 0, size), host...), 0)
	for _, p := range paths {
		named = append(append(named, p...), 0)
	}
	id := keys.ID(seal.KindTree, named)
	return [16]byte(id[:])
}
