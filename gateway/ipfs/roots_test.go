//go:build slow

package ipfs_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"testing"

	"github.com/ipfs/go-cid"

	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/gateway/rootreceipt"
	"holdfast/ledger"
)

func TestRootIsKeptAcrossItsCommit(t *testing.T) {
	ctx, s, leaf := t.Context(), &tabletest.Memory{}, raw("leaf")
	root := list(leaf)
	pin := must(ipfs.Import(ctx, s, bytes.NewReader(carOf(root, leaf)), "", dag.Limits{})).Pins[0]
	commits := 0
	commit := func() error { commits++; return nil }
	if size, err := ipfs.Across(ctx, s, root.CID, commit); err != nil || size.Blocks != 2 || commits != 1 {
		t.Errorf("a pinned root: %v, %v, %d commits", size, err, commits)
	}
	if _, err := ipfs.Across(ctx, s, leaf.CID, commit); !errors.Is(err, ipfs.ErrNotKept) || commits != 1 {
		t.Errorf("a block that is no root: %v, %d commits", err, commits)
	}
	if _, err := ipfs.Across(ctx, s, root.CID, func() error { return ipfs.Unpin(ctx, s, pin.ID) }); !errors.Is(err, ipfs.ErrNotKept) {
		t.Errorf("a root that is unpinned meanwhile: %v", err)
	}
	must(ipfs.Publish(ctx, s, root.CID))
	_, err := ipfs.Across(ctx, s, root.CID, commit)
	check(t, err)
}

// heavy says that each raw block has 256 KiB, gives 32 of them at once, and counts the calls.
type heavy struct {
	lists map[cid.Cid]dag.Block
	data  []byte
	calls int
}

func (h *heavy) Get(_ context.Context, cids []cid.Cid, _ bool) (blocks []dag.Block, _ error) {
	h.calls++
	for _, c := range cids[:min(len(cids), 32)] {
		b, ok := h.lists[c]
		if !ok {
			b = dag.Block{CID: c, Data: h.data}
		}
		blocks = append(blocks, b)
	}
	return blocks, nil
}

// The files that follow a long one must not take the room of its own blocks.
func TestLongFileIsReadInBatches(t *testing.T) {
	h, made := &heavy{lists: map[cid.Cid]dag.Block{}, data: make([]byte, 256<<10)}, 0
	node := func(leaves int, first ...dag.Block) dag.Block {
		for range leaves {
			made++
			first = append(first, raw(string(rune(made))))
		}
		b := list(first...)
		h.lists[b.CID] = b
		return b
	}
	var parts []dag.Block
	for range 20 {
		parts = append(parts, node(33))
	}
	root := node(300, node(0, parts...))
	check(t, dag.Walker{Source: h}.Walk(t.Context(), func(dag.Block) error { return nil }, root.CID))
	if h.calls > made/10 {
		t.Errorf("%d calls for %d blocks", h.calls, made)
	}
}

// FuzzRootReceipt checks that no changed file states anything else.
func FuzzRootReceipt(f *testing.F) {
	seed := must(os.ReadFile("../rootreceipt/testdata/first.receipt"))
	want := must(rootreceipt.Verify(seed)).Statement
	f.Add(seed)
	f.Fuzz(func(t *testing.T, file []byte) {
		got, err := rootreceipt.Verify(file)
		if err == nil && got.Statement != want || err != nil && !errors.Is(err, ledger.ErrProof) && !errors.Is(err, ledger.ErrNotProof) {
			t.Fatalf("%+v, %v", got.Statement, err)
		}
	})
}
