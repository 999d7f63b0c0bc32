package backuprun

import (
	"fmt"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault"
	"holdfast/vault/local/statefile"
)

// Retired segments are those that a rewrite or a compaction is emptying. Their release may take weeks,
// and one reused chunk would keep a segment, so the list lives beside the profile and not in the cache.

func (s session) retiredFile() statefile.File {
	return statefile.Retired.In(s.Replica.Home.VaultDir(s.Replica.Profile.Name))
}

// Retire keeps all later backups of this machine from reusing some segments. Begin must have been called.
func Retire(opened *vault.Session, segments map[ident.CID]bool) error {
	s := sessionOf(opened)
	if len(segments) == 0 {
		return nil
	}
	all := Retired(s.Session)
	maps.Copy(all, segments)
	var rows []byte
	for id := range all {
		rows = append(rows, id.Bytes()...)
	}
	if err := s.retiredFile().Save(rows); err != nil {
		return fmt.Errorf("save the list of segments to free: %w", err)
	}
	return nil
}

// Retired returns the segments of Retire that are not released yet. A damaged list costs only space.
func Retired(opened *vault.Session) map[ident.CID]bool {
	s := sessionOf(opened)
	rows, _, err := s.retiredFile().Load()
	if err != nil {
		s.Warn("backups may keep segments that compact or rewrite was to free: %v", err)
	}
	all := map[ident.CID]bool{}
	for row := range slices.Chunk(rows, ident.CIDSize) {
		if id, err := ident.CIDFromBytes(row); err == nil && !s.Replica.Releases.Segments[id] {
			all[id] = true
		}
	}
	return all
}

// avoidRetired spares the segments that k defers. K may be nil.
func (s session) avoidRetired(k *Carry) {
	all := Retired(s.Session)
	maps.DeleteFunc(all, func(id ident.CID, _ bool) bool { return k != nil && k.Deferred[id] })
	if len(all) > 0 {
		s.Avoid(slices.Collect(maps.Keys(all)))
	}
}
