package member_test

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// inodesIn counts the files and folders in a member's folder.
func inodesIn(dir string) (n int64) {
	filepath.WalkDir(dir, func(string, fs.DirEntry, error) error { n++; return nil })
	return n
}

// A stranger certifies small entries on a disk that has any number of blocks.
func TestSmallFilesTakeNotAllInodes(t *testing.T) {
	t.Parallel()
	const inodes, block = 100, 4 << 10
	c := newCourt(t)
	s := c.limit(func(cfg *member.Config) {
		cfg.Reserve, cfg.ByInodes = 60*block, func() int64 { return (inodes - inodesIn(cfg.Dir)) * block }
		cfg.Allowed = func(id ident.CID) (int64, bool) { return 1 << 40, id == c.id() }
	})
	v := c.invent("small")
	must(s.Accept(v.Signed))
	owner := v.OwnerLane()
	untilFull(t, func(i int) error {
		step := owner.Enrol(v.Grant(ledgertest.Key(fmt.Sprint(i)), ledger.Append))
		defer owner.Advance(step)
		return s.Adopt(v.ID(), ident.PublicKey{}, v.LinkOf(step, 0, 1, 2, 3))
	})
	if left := inodes - inodesIn(c.dirs[0]); left < 15 {
		t.Fatalf("%d inodes are left", left)
	}
	c.add("one", 1)
	c.run(c.owner, c.owner.Revoke(c.lane.Key.Public()))
}

// Each invented vault may ask for the key of its next charter, however long after it was accepted.
func TestKeysOfSuccessorsFillNoDisk(t *testing.T) {
	t.Parallel()
	c := newCourt(t)
	s := c.limit(func(cfg *member.Config) { cfg.Barred = func(id ident.CID) bool { return id != c.id() } })
	v := c.invent("keys")
	must(s.Accept(v.Signed))
	before := inodesIn(c.dirs[0])
	_, err := s.Key(v.ID(), ledger.KeyNonce(v.ID()), "stranger")
	wantErr(t, err, member.ErrFull)
	if added := inodesIn(c.dirs[0]) - before; added != 0 {
		t.Errorf("%d files are added", added)
	}
	must(s.Key(c.id(), ledger.KeyNonce(c.id()), "owner"))
}
