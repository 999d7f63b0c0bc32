package member_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// A stranger stores releases while there is room, and undoes them all when there is none.
func TestUndosOfStrangersFillNoDisk(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	const reserve, block = 128 << 10, 4 << 10
	for _, listed := range []bool{false, true} {
		c := newCourt(t)
		one := c.add("one", 1)
		var undos [][]byte
		for i := range reserve/block + 1 {
			release := c.vault.Release(ident.SumDagCBOR([]byte(fmt.Sprint(i))), one.Segments()...)
			cert, _, err := ledger.NewReleaseCertificate(release, c.vault.Consents(release, 4)[1:], c.vault.Charter)
			mustNot(t, errors.Join(err, c.stores[0].Release(c.id(), cert)))
			id := ident.SumDagCBOR(release)
			undo, _, err := ledger.NewUndoCertificate(id, c.vault.Undone(id, 4)[1:], c.vault.Charter)
			mustNot(t, err)
			undos = append(undos, undo)
		}
		free := int64(reserve)
		s := c.limit(func(cfg *member.Config) {
			cfg.Reserve, cfg.Free = reserve, func() int64 { return free }
			cfg.Allowed = func(ident.CID) (int64, bool) { return 1 << 30, listed }
		})
		for _, undo := range undos {
			if err := s.Undone(c.id(), undo); err == nil {
				free -= block
			} else if listed || !errors.Is(err, member.ErrFull) {
				t.Fatalf("listed %v: %v", listed, err)
			}
		}
		if !listed && free < reserve/4 {
			t.Errorf("%d bytes of the disk are left for the votes of other vaults", free)
		}
	}
}

// Unknown keys make an undo many times as large as it need be.
func TestPaddedUndoNeedsRoom(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	id, cert, _ := c.undoneRelease()
	mustNot(t, c.stores[0].Release(c.id(), cert))
	s := c.limit(func(cfg *member.Config) { cfg.Reserve, cfg.Free = 16<<10, func() int64 { return 0 } })
	plain := c.vault.Undo(c.vault.Owner, id)
	large := ledgertest.Nested(plain.Object, 2)
	large = slices.Concat(large[:len(large)-1], []byte{0x59, 12, 0}, make([]byte, 12<<8))
	_, err := s.Undo(c.id(), c.vault.Owner.Sign(ledger.LabelUndo, c.id(), large))
	wantErr(t, err, member.ErrFull)
	must(s.Undo(c.id(), plain))
}
