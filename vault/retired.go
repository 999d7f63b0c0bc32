package vault

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"holdfast/internal/atomicfile"
	"holdfast/internal/ident"
	"holdfast/vault/local"
)

// Retired segments are those that a rewrite or a compaction is emptying. Their release may take weeks,
// and one reused chunk would keep a segment, so the list lives beside the profile and not in the cache.
const (
	retiredName  = "retired"
	retiredLimit = 256 << 20
)

func (s *Session) retiredPath() string {
	return filepath.Join(s.Home.VaultDir(s.Profile.Name), retiredName)
}

// Retire keeps all later backups of this machine from reusing some segments. Begin must have been called.
func (s *Session) Retire(segments map[ident.CID]bool) error {
	if len(segments) == 0 {
		return nil
	}
	all := s.Retired()
	maps.Copy(all, segments)
	var rows []byte
	for id := range all {
		rows = append(rows, id.Bytes()...)
	}
	if err := atomicfile.WriteFile(s.retiredPath(), rows, 0o600); err != nil {
		return fmt.Errorf("save the list of segments to free: %w", err)
	}
	return nil
}

// Retired returns the segments of Retire that are not released yet. A damaged list costs only space.
func (s *Session) Retired() map[ident.CID]bool {
	rows, err := local.ReadLimited(s.retiredPath(), retiredLimit)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.Warn("backups may keep segments that compact or rewrite was to free: %v", err)
	}
	all := map[ident.CID]bool{}
	for row := range slices.Chunk(rows, ident.CIDSize) {
		if id, err := ident.CIDFromBytes(row); err == nil && !s.Releases.Segments[id] {
			all[id] = true
		}
	}
	return all
}

func (s *Session) avoidRetired() {
	if all := s.Retired(); len(all) > 0 {
		s.Avoid(slices.Collect(maps.Keys(all)))
	}
}
