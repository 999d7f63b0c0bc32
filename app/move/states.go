package move

import (
	"context"

	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketpast"
	"holdfast/vault/buckets/bucketview"
)

// HeldState is a state of the buckets that the long past keeps.
type HeldState struct {
	tablestore.State
	Left bool // it stays behind
}

// surveyStates lists the held states, and notes the names in Skip that mean one. After the switch it lists none
// for carrying, since carrying one takes the new vault's buckets back to that time.
func (m *Move) surveyStates(ctx context.Context, s *source, used map[string]bool) {
	if !s.Catalog.HasBuckets() {
		return
	}
	held, err := bucketview.HeldStates(ctx, s.Replica, s.standing)
	if err != nil {
		s.Doubts = append(s.Doubts, "cannot list all held states of the buckets: "+err.Error())
	}
	for _, state := range held {
		s.held = append(s.held, state.Entry)
	}
	if m.Stage == Moved {
		return
	}
	noPresent := s.buckets == nil || s.buckets.Unreadable != nil // the last held state would pass for it
	if noPresent && len(held) > 0 {
		s.Doubts = append(s.Doubts, "the held states are carried only with a present state; choose one with --buckets-at TIME")
	}
	for _, state := range held {
		h := HeldState{State: state, Left: noPresent}
		for _, name := range m.Skip {
			if bucketpast.HasID(state, name) {
				h.Left, used[name] = true, true
			}
		}
		s.States = append(s.States, h)
	}
}

func (s *source) statesToCarry() (all []tablestore.State) {
	for _, h := range s.States {
		if !h.Left {
			all = append(all, h.State)
		}
	}
	return all
}

// statesToCarry leaves out those that the nodes have no room for.
func (p *pass) statesToCarry() []tablestore.State {
	if p.short != nil && len(p.short.States) > 0 {
		return nil
	}
	return p.from.statesToCarry()
}
