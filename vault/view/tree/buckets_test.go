//go:build slow

package tree_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/vault/view/tree"
	"holdfast/vault/view/treetest"
)

func TestBucketsAreOpenedWhenEnteredAndRenewedWhenIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var v, states treetest.Vault
		warn := func(text string) { t.Errorf("a vault with only buckets gives a warning: %s", text) }
		tr, err := tree.New(t.Context(), tree.Config{Warn: warn, Failed: func(error) {}, Connect: func(ctx context.Context) (tree.Vault, error) {
			c, err := v.Connect(ctx)
			c.Buckets = func(context.Context) (tree.Buckets, error) {
				return states.Bucket("photos", states.File(string(rune('a'+len(states.All))), "content")), nil
			}
			return c, err
		}})
		if err != nil {
			t.Fatal(err)
		}
		refreshAfter := func(idle time.Duration) {
			if time.Sleep(idle); tr.Refresh(t.Context()) != nil {
				t.Fatal("no refresh")
			}
		}
		if expectLists(t, tr, map[string]string{"/": "buckets hosts ids snapshots tags"}); len(states.All) > 0 {
			t.Error("the buckets were opened before they were entered")
		}
		file := tr.Open(find(t, tr, "/buckets/photos/a"))
		refreshAfter(time.Second)
		expectLists(t, tr, map[string]string{"/buckets": "photos", "/buckets/photos": "a"})
		refreshAfter(time.Hour)
		expectLists(t, tr, map[string]string{"/buckets/photos": "b"})
		if _, err := file.ReadAt(t.Context(), make([]byte, 7), 0); err != nil {
			t.Errorf("a file that was open before the renewal: %v", err)
		}
		refreshAfter(time.Hour)
		if n := states.Unclosed.Load(); n != 1 {
			t.Errorf("%d states are open after two renewals", n)
		}
		if tr.Close(); states.Unclosed.Load() != 0 {
			t.Error("a state is still open")
		}
	})
}
