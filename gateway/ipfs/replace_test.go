//go:build slow

package ipfs_test

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/gateway/ipfs/pinning"
	"holdfast/internal/dev/seeded"
)

func attempt(t *testing.T, s table.Store, p ipfs.Pin, origin originFunc) ipfs.Pin {
	t.Helper()
	p, _, err := (&ipfs.Fetching{Store: s}).Attempt(t.Context(), p, []ipfs.Origin{origin})
	check(t, err)
	return p
}

// series is the requests of one client that have replaced each other.
type series struct {
	newest   ipfs.Pin
	block    dag.Block
	complete string // the root of the last one that was pinned
}

// The invariant: the roots that are kept are exactly the last complete ones of each series that was not removed.
func TestReplacedRootStaysUntilItsSuccessorIsComplete(t *testing.T) {
	s, random, all := &tabletest.Memory{}, rand.New(rand.NewPCG(seeded.Seed(t), 0)), map[int]*series{}
	for step := range 400 {
		i, b := random.IntN(3), raw(fmt.Sprint(step))
		switch c, action := all[i], random.IntN(8); {
		case c == nil:
			all[i] = &series{newest: must(ipfs.Queue(t.Context(), s, ipfs.Pin{Root: b.CID}, "")), block: b}
		case action == 0:
			check(t, ipfs.Unpin(t.Context(), s, c.newest.ID))
			delete(all, i)
		case action < 3 || c.newest.Status != ipfs.Queued:
			old := c.newest.ID
			c.newest, c.block = must(ipfs.Queue(t.Context(), s, ipfs.Pin{Root: b.CID}, old)), b
			_, got := ipfs.GetPin(t.Context(), s, old)
			_, replaced := ipfs.Queue(t.Context(), s, ipfs.Pin{Root: b.CID}, old)
			if removed := ipfs.Unpin(t.Context(), s, old); got != ipfs.ErrNoPin || replaced != ipfs.ErrNoPin || removed != ipfs.ErrNoPin {
				t.Fatal("the old request still exists:", got, replaced, removed)
			}
		case action < 5:
			c.newest = attempt(t, s, c.newest, having())
		default:
			c.newest, c.complete = attempt(t, s, c.newest, having(c.block)), c.block.CID.String()
		}
		must(ipfs.Collect(t.Context(), s, time.Now().AddDate(1, 0, 0), ipfs.DefaultKeep))
		want, got := map[string]bool{"": true}, map[string]bool{"": true}
		for _, c := range all {
			want[c.complete] = true
		}
		for _, r := range must(roots.List(t.Context(), s)) {
			got[r.CID.String()] = dag.Export(t.Context(), ipfs.Blocks(s), r.CID, io.Discard) == nil
		}
		if !maps.Equal(got, want) {
			t.Fatalf("step %d: kept are %v, not %v", step, got, want)
		}
	}
}

func TestReplacedPinBelongsToNoRequest(t *testing.T) {
	s, good := &tabletest.Memory{}, raw("good")
	a, old := newAPI(pinning.Config{Store: s}), store(t, s, carOf(good))
	next := a.do(t, "POST", "/pins/"+old.ID, fmt.Sprintf(`{"cid":"%s"}`, raw("next").CID), 202)
	for _, query := range []string{"", "cid=" + good.CID.String()} {
		if page := a.do(t, "GET", "/pins?"+query, "", 200); page.Count+len(page.Results) != 0 {
			t.Errorf("%s: the API lists an ID that it does not know", query)
		}
	}
	if kept := must(ipfs.Named(t.Context(), s, good.CID.String())); kept[0].ReplacedBy != raw("next").CID {
		t.Errorf("%+v", kept)
	}
	// An import must not rely on a pin that goes with another.
	again := store(t, s, carOf(good))
	removed := must(ipfs.Remove(t.Context(), s, next.RequestID))
	if !slices.EqualFunc(removed, []string{next.RequestID, old.ID}, func(p ipfs.Pin, id string) bool { return p.ID == id }) {
		t.Errorf("%+v", removed)
	}
	if _, err := ipfs.GetPin(t.Context(), s, again.ID); errors.Is(err, ipfs.ErrNoPin) {
		t.Error("the imported pin has gone")
	}
}
