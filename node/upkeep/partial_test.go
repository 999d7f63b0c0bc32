//go:build slow

package upkeep

import (
	"context"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/repair"
)

// deadlineNoter is a member that notes how long each question may take.
type deadlineNoter struct {
	Member
	deadlines chan<- time.Time
}

func (m deadlineNoter) Placed(ctx context.Context, vault ident.CID, nonce [16]byte, shards []ledger.ShardName) (ident.Signed, error) {
	deadline, _ := ctx.Deadline()
	m.deadlines <- deadline
	return m.Member.Placed(ctx, vault, nonce, shards)
}

// A member that answers slowly delays repairs only once, however many shards are offered.
func TestQuestionsAboutOffersShareOneLimit(t *testing.T) {
	t.Parallel()
	b, w, _ := newSteward(t)
	segments, s := b.Commit(1), &survey{Steward: w}
	in, err := s.read(t.Context(), b.Vault.ID())
	must(t, err)
	must(t, s.look(t.Context(), b.Vault.Charter))
	deadlines, member := make(chan time.Time, 1000), w.Member
	w.Member = func(node ident.PublicKey) Member { return deadlineNoter{member(node), deadlines} }
	segment, _ := in.custody.Find(segments[0])
	tasks := append(slices.Repeat([]repair.Task{{Segment: segment, Offered: true}}, planTasks), repair.Task{Segment: segment})
	if kept := s.confirmHandovers(t.Context(), in, tasks); len(kept) != 1 || kept[0].Offered {
		t.Errorf("%d tasks are kept, want only the repair", len(kept))
	}
	close(deadlines)
	first := <-deadlines
	for deadline := range deadlines {
		if deadline.IsZero() || !deadline.Equal(first) {
			t.Fatalf("one question may last until %v, and another until %v", first, deadline)
		}
	}
}
