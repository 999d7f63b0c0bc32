package members_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/nodetest"
)

// Vaults whose nodes answer slowly delay those that the same network has brought, and no
// others: these are gone through again while the slow ones are still under way, of which no
// second run begins. What is begun is waited for.
func TestSlowVaultsDelayNoOthers(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	var vaults []ident.CID
	for i, from := range []string{"192.0.2.0/24", "192.0.2.0/24", "198.51.100.0/24", "", ""} {
		signed, err := ledger.SignCharter(b.Vault.Owner, b.Vault.Draft(string(rune('a'+i))))
		must(t, err)
		vaults = append(vaults, signed.CID())
		must(t, b.Stores().Book.SetSource(signed.CID(), from))
	}
	slow, answer, broken := vaults[0], make(chan struct{}), errors.New("a broken disk")
	n := members.NewScheduler(b.Volume, b.Log)
	var mu sync.Mutex
	seen := map[ident.CID]int{}
	visit := func(ctx context.Context, some []ident.CID) error {
		if slices.Contains(some, slow) {
			<-answer
		}
		mu.Lock()
		defer mu.Unlock()
		for _, v := range some {
			seen[v]++
		}
		if slices.Contains(some, vaults[4]) {
			return broken
		}
		return nil
	}
	want := func(counts ...int) {
		t.Helper()
		mu.Lock()
		defer mu.Unlock()
		for i, v := range vaults {
			if seen[v] != counts[i] {
				t.Errorf("vault %d was visited %d times, not %d", i, seen[v], counts[i])
			}
		}
	}
	n.After = func(time.Duration) <-chan time.Time { // when only the slow ones are left
		late := make(chan time.Time)
		go func() {
			for n.Working() > 1 {
				time.Sleep(time.Millisecond)
			}
			close(late)
		}()
		return late
	}
	must(t, n.Within(func(ctx context.Context) error {
		for range 3 {
			if err := n.Each(ctx, vaults, visit); err != nil && !errors.Is(err, broken) {
				t.Error(err)
			}
		}
		want(0, 0, 3, 3, 3)
		close(answer)
		return nil
	})(t.Context()))
	want(1, 1, 3, 3, 3)
	n.After = time.After
	if err := n.Each(t.Context(), vaults, visit); !errors.Is(err, broken) {
		t.Error(err)
	}
	want(2, 2, 4, 4, 4)
}
