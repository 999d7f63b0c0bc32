package object

import (
	"bytes"
	"fmt"
	"sync"
	"syscall"
	"testing"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/snapshot/pieces"
	"holdfast/snapshot/pieces/piecestest"
)

func TestDiskThatFillsWhileSegmentsAreSpooled(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=1g"); err != nil {
		t.Skipf("cannot mount a small disk: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) }) // the removal of the folder reports a failure
	n, till := newNights(t), piecestest.SQLite(1<<20, 1)
	var last night
	for range 4 {
		till.Trade(0.1)
		last = n.backUp(till.Bytes())
	}
	// The files are created before the first holder is asked, and written afterwards.
	shrink := sync.OnceValue(func() error { return syscall.Mount("", dir, "", syscall.MS_REMOUNT, fmt.Sprint("size=", 16<<10)) })
	r := n.reader(func(c *ReaderConfig) {
		holder := c.Holder
		c.Spool, c.Holder = NewSpool(dir), func(node ident.PublicKey) shardrpc.Holder {
			if err := shrink(); err != nil {
				t.Error(err)
			}
			return holder(node)
		}
	})
	var got []byte
	err := r.Chunks(pieces.Reading(t.Context()), last.files[0].Rows, func(_ int, plain []byte) error {
		got = append(got, plain...)
		return nil
	})
	if err != nil || !bytes.Equal(got, till.Bytes()) {
		t.Errorf("other bytes came back: %v", err)
	}
	refused := false
	for segment := range last.refers {
		refused = refused || r.hasFailed(segment)
	}
	if !refused {
		t.Error("the disk has refused no write")
	}
}
