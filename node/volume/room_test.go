package volume_test

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/node/nodetest"
	"holdfast/store"
)

// What invented members certify fills neither a holder's disk nor its memory.
func TestInventedVaultFillsNoBook(t *testing.T) {
	t.Parallel()
	book := nodetest.NewBench(t, 4).Stores().Book
	vault, other := ident.SumDagCBOR([]byte("invented")), ident.SumDagCBOR([]byte("other"))
	release := func(i byte) ident.CID { return ident.SumDagCBOR([]byte{i}) }
	full := func(what string, err error) {
		t.Helper()
		if !errors.Is(err, store.ErrFull) {
			t.Errorf("%s: %v", what, err)
		}
	}
	large := make([]byte, 600<<10)
	must(t, book.AddLink(vault, 2, large))
	must(t, book.AddLink(vault, 3, large))
	must(t, book.KeepRelease(vault, release(1), large))
	must(t, book.KeepRelease(vault, release(2), large))
	book.Room.Capacity = func() int64 { return 1 << 40 }
	full("a long chain", book.AddLink(vault, 4, make([]byte, 63<<20)))

	book.Room.Free = func() int64 { return 0 }
	full("a succession on a full disk", book.AddLink(vault, 4, []byte{1}))
	full("a release on a full disk", book.KeepRelease(vault, release(3), large))
	full("the undo of an unknown release", book.UndoRelease(vault, release(4)))
	must(t, book.UndoRelease(vault, release(1)))
	must(t, book.AddLink(other, 2, large))
	must(t, book.KeepRelease(other, release(1), large))

	book.Room.Free, book.Room.Capacity = func() int64 { return 1 << 40 }, func() int64 { return 1 << 20 }
	full("a release beyond the capacity", book.KeepRelease(vault, release(3), large))
	book.Room.Listed = func(ident.CID) bool { return true }
	must(t, book.KeepRelease(vault, release(3), large))
}
