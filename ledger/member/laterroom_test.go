package member_test

import (
	"errors"
	"fmt"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// A stranger gets votes while there is room, and certifies the entries once shards have filled the disk.
// Their bodies are in the database, and are to be copied into files.
func TestFilesWrittenLaterFillNoDisk(t *testing.T) {
	t.Parallel()
	const reserve, size, count = 1 << 20, 200 << 10, 6
	c := newCourt(t)
	var steps []ledgertest.Step
	for i := range count {
		lane := c.device(fmt.Sprint(i))
		body := padded(c.snapshot(lane, fmt.Sprint(i), 1).Body, size)
		step := lane.Sign(lane.Draft(ledger.KindSnapshot, body), body)
		c.votes(step, 0, 1, 2)
		steps = append(steps, step)
	}
	var disk int64
	s := c.limit(func(cfg *member.Config) {
		disk = reserve + filesIn(cfg.Dir)
		cfg.Reserve, cfg.Free = reserve, func() int64 { return disk - filesIn(cfg.Dir) }
	})
	before := filesIn(c.dirs[0])
	for _, step := range steps {
		must(s.Certify(c.id(), c.votes(step, 0, 1, 2)))
	}
	mustNot(t, s.Settle())
	if free := disk - filesIn(c.dirs[0]); free < reserve/4 {
		t.Errorf("%d bytes of the disk are left for the votes of other vaults", free)
	}
	for _, step := range steps {
		must(s.Body(c.id(), step.Entry.Body))
	}
	mustNot(t, c.limit(func(*member.Config) {}).Settle())
	if grown := filesIn(c.dirs[0]) - before; grown < count*size {
		t.Errorf("only %d bytes are written once there is room", grown)
	}
}

// A stranger stores releases while there is room, and asks for words of undo once there is none.
func TestWordsOfUndoFillNoDisk(t *testing.T) {
	t.Parallel()
	const reserve = 32 << 10
	for _, listed := range []bool{false, true} {
		c := newCourt(t)
		one := c.add("one", 1)
		var releases []ident.CID
		for i := range 48 {
			release := c.vault.Release(ident.SumDagCBOR([]byte(fmt.Sprint(i))), one.Segments()...)
			cert, _, err := ledger.NewReleaseCertificate(release, c.vault.Consents(release, 4)[1:], c.vault.Charter)
			mustNot(t, errors.Join(err, c.stores[0].Release(c.id(), cert)))
			releases = append(releases, ident.SumDagCBOR(release))
		}
		free := int64(reserve)
		s := c.limit(func(cfg *member.Config) {
			cfg.Reserve, cfg.Free = reserve, func() int64 { return free }
			cfg.Capacity = func() int64 { return 1 << 30 }
			cfg.Allowed = func(ident.CID) (int64, bool) { return 1 << 30, listed }
		})
		before, _ := s.Fullest()
		for _, id := range releases {
			if _, err := s.Undo(c.id(), c.vault.Undo(c.vault.Owner, id)); err != nil && (listed || !errors.Is(err, member.ErrFull)) {
				t.Fatalf("listed %v: %v", listed, err)
			}
			used, _ := s.Fullest()
			free = reserve - (used - before)
		}
		if !listed && free < reserve/4 {
			t.Errorf("%d bytes of the disk are left for the votes of other vaults", free)
		}
	}
}
