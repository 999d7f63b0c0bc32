package move

import (
	"context"

	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/gateway/bucketpast"
	"holdfast/internal/vault/bucketview"
)

// HeldState is a state of the buckets that the long past keeps.
type HeldState struct {
	tablestore.State
	Left bool // it stays behind
}

// surveyStates lists the held states, and notes the names in Skip that mean one. After the switch it lists none,
// since carrying one takes the new vault's buckets back to that time.
func (m *Move) surveyStates(ctx context.Context, s *source, used map[string]bool) {
	if m.Stage == Moved || !s.Catalog.HasBuckets() {
		return
	}
	held, err := bucketview.HeldStates(ctx, s.Replica, s.standing)
	if err != nil {
		s.Doubts = append(s.Doubts, "cannot list all held states of the buckets: "+err.Error())
	}
	for _, state := range held {
		h := HeldState{State: state}
		for _, name := range m.Skip {
			if bucketpast.HasID(state, name) {
				h.Left, used[name] = true, true
			}
		}
		s.States = append(s.States, h)
	}
}

// statesToCarry returns none without a present state, because the last of them would then pass for it.
func (s *source) statesToCarry() (all []tablestore.State) {
	for _, h := range s.States {
		if !h.Left && s.buckets.Unreadable == nil {
			all = append(all, h.State)
		}
	}
	return all
}
