//go:build slow

package nights

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/snapshot"
	"holdfast/snapshot/pieces/piecestest"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
)

// added makes a backup, and returns how many bytes of its files were new.
func (s *shop) added(b backuprun.Backup) int64 {
	s.t.Helper()
	session := s.ReadyToCarry()
	defer session.Close()
	b.SmallChunks, b.Host = s.setting, "till"
	r, err := backuprun.Run(s.t.Context(), session, b)
	s.must(err)
	return r.Snapshot.Stats.Added
}

func TestDatedStreamGetsSmallChunks(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	s, dump := newShop(t, 0, 1, backuprun.SmallChunksOn), piecestest.Dump(2<<20, 1)
	var added int64
	for night := 8; night <= 10; night++ {
		dump.Trade(0.02)
		if night == 9 {
			dump.Rewrite() // a chunk that stayed whole would be sent in pieces on a later night
		}
		added = s.added(backuprun.Backup{Name: fmt.Sprintf("shop-2027-1-%d.sql", night), Stream: bytes.NewReader(dump.Bytes())})
	}
	if added > 200<<10 {
		t.Errorf("the third night adds %d bytes", added)
	}
}

// A folder's listing is stored again each night, so it must not have the pieces of the dumps that are kept.
func TestListingHasNoPiecesOfKeptDumps(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	s, dump := newShop(t, 0, 1, backuprun.SmallChunksOn), piecestest.Dump(1<<20, 1)
	const nights = 4
	for night := range nights {
		dump.Rewrite()
		s.must(os.WriteFile(filepath.Join(s.dir, fmt.Sprintf("shop-%d.sql", night)), dump.Bytes(), 0o600))
		s.added(backuprun.Backup{Paths: []string{s.dir}})
	}
	session := s.Synced()
	defer session.Close()
	for _, snap := range s.kept(session) {
		s.wantShortListing(session.Catalog, snap, nights*512)
	}
}

func (s *shop) wantShortListing(c *catalog.Catalog, snap catalog.Snapshot, most int) {
	s.t.Helper()
	v, err := c.Read(s.t.Context(), snap, s.count)
	s.must(err)
	defer v.Close()
	dir, err := snapshot.Find(s.t.Context(), v, snap.Info.Root, snapshot.PathIn(s.dir))
	s.must(err)
	listing, err := v.Tree(s.t.Context(), dir.Tree)
	s.must(err)
	if len(listing) > most {
		s.t.Errorf("the listing has %d bytes", len(listing))
	}
}
