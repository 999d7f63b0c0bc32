package snapshot

import (
	"slices"

	"holdfast/seal"
)

// SourceID names what is backed up, a host and its paths, so that the snapshots
// of one source are found without saying its name: the `source` of an entry
// (docs/spec/format.md, section 6). The order of paths does not matter.
func SourceID(keys seal.Keys, host string, paths []string) [16]byte {
	named := append([]byte(host), 0)
	for _, p := range slices.Sorted(slices.Values(paths)) {
		named = append(append(named, p...), 0)
	}
	id := keys.ID(seal.KindTree, named)
	return [16]byte(id[:])
}
