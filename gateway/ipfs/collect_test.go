//go:build slow

package ipfs_test

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
)

// aged returns a table with an unpinned DAG of two blocks that were last needed a year ago.
func aged(t *testing.T) (*tabletest.Memory, []dag.Block) {
	now := time.Now().AddDate(-1, 0, 0)
	s := &tabletest.Memory{Now: func() time.Time { return now }}
	blocks := []dag.Block{list(raw("a")), raw("a")}
	check(t, ipfs.Unpin(t.Context(), s, store(t, s, carOf(blocks...)).ID))
	now = time.Now()
	return s, blocks
}

func collect(t *testing.T, s table.Store, days int, want int64) {
	t.Helper()
	if removed, err := ipfs.Collect(t.Context(), s, time.Now().AddDate(0, 0, days), ipfs.DefaultKeep); err != nil || removed.Blocks != want {
		t.Fatalf("removed %d blocks, not %d: %v", removed.Blocks, want, err)
	}
}

// interrupted runs a function before its first transaction.
type interrupted struct {
	table.Store
	before func()
}

func (s *interrupted) Update(ctx context.Context, change func(table.Tx) error) error {
	if before := s.before; before != nil {
		s.before = nil
		before()
	}
	return s.Store.Update(ctx, change)
}

func TestCollectKeepsWhatIsNeeded(t *testing.T) {
	s, blocks := aged(t)
	p := must(ipfs.PinStored(t.Context(), s, blocks[0].CID, "", dag.Limits{}))
	collect(t, s, 100, 0)
	check(t, ipfs.Unpin(t.Context(), s, p.ID))
	collect(t, s, 6, 0)
	must(ipfs.Publish(t.Context(), s, blocks[1].CID))
	collect(t, s, 8, 1)
	must(dag.Load(t.Context(), ipfs.Public(s), blocks[1].CID))
	check(t, ipfs.Unpublish(t.Context(), s, blocks[1].CID))
	collect(t, s, 6, 0)
	collect(t, s, 8, 1)
}

func TestDamagedRootStopsCollectionOnlyWhileItIsKept(t *testing.T) {
	s, _ := aged(t)
	leaf := raw("below the lost block")
	damaged := list(leaf, raw("b"))
	p := store(t, s, carOf(damaged, leaf, raw("b")))
	s.Fail(tabletest.Faults{Read: func(c table.Chunk) error {
		if int(c.Size) == len(damaged.Data) {
			return table.ErrLost
		}
		return nil
	}})
	removed, err := ipfs.Collect(t.Context(), s, time.Now().AddDate(0, 0, 100), ipfs.DefaultKeep)
	if !errors.Is(err, table.ErrLost) || removed.Blocks != 0 {
		t.Fatalf("removed %d blocks beside a damaged pin: %v", removed.Blocks, err)
	}
	check(t, ipfs.Unpin(t.Context(), s, p.ID))
	collect(t, s, 0, 2)
}

func TestCollectSparesWhatIsPinnedMeanwhile(t *testing.T) {
	s, blocks := aged(t)
	collect(t, &interrupted{s, func() { must(ipfs.PinStored(t.Context(), s, blocks[0].CID, "", dag.Limits{})) }}, 0, 0)
}

func TestCollectSparesWhatIsOfferedMeanwhile(t *testing.T) {
	s, blocks := aged(t)
	collect(t, &interrupted{s, func() {
		var missing *dag.MissingError
		if _, err := ipfs.Import(t.Context(), s, bytes.NewReader(carOf(list(raw("b")), blocks[1])), "", dag.Limits{}); !errors.As(err, &missing) {
			t.Error(err)
		}
	}}, 0, 1)
}

func TestWhatIsCollectedMeanwhileIsNotPinned(t *testing.T) {
	s, blocks := aged(t)
	_, err := ipfs.PinStored(t.Context(), &interrupted{s, func() { collect(t, s, 0, 2) }}, blocks[0].CID, "", dag.Limits{})
	var missing *dag.MissingError
	if !errors.As(err, &missing) || countPins(t, s) != 0 {
		t.Fatal(err)
	}
}
