package drain

import (
	"context"
	"slices"
	"time"

	"holdfast/ledger"
	"holdfast/node/due"
	"holdfast/p2p/followrpc"
)

// HeldVote is what keeps the members of a vault from taking over this node's vote.
type HeldVote struct {
	Vault    string              `json:"vault"`
	Obstacle ledger.ObstacleKind `json:"obstacle"`       // what the step waits for
	By       string              `json:"by,omitempty"`   // the name of the candidate that is meant
	Until    time.Time           `json:"until,omitzero"` // when it ends by itself
}

// Step returns the step that is held back, as its own operator is told.
func (h HeldVote) Step() due.Step {
	s := due.Step{DueStep: followrpc.DueStep{Kind: ledger.StepDrop, Obstacle: h.Obstacle}, Name: "this node", ByName: h.By}
	if !h.Until.IsZero() {
		s.Until = ledger.Millis(h.Until)
	}
	return s
}

// noteFollowing notes whether a vault's members take over this node's vote without the owner, and what holds that back.
func (d *Drainer) noteFollowing(ctx context.Context, s *Status, chain ledger.Chain) {
	ch, vault := chain.Current(), chain.ID().String()
	if !ch.Follows() {
		return
	}
	s.Following = append(s.Following, vault)
	steps, _ := d.Due(ctx, chain.ID()) // without them, the drain only says that it waits for the members
	for _, told := range steps {
		step := due.Named(told, ch.Servers())
		isOwn := step.Operator == d.Keys.Cert.Operator && step.TakesOut()
		if !isOwn || !step.IsHeld() {
			continue
		}
		held := HeldVote{Vault: vault, Obstacle: step.Obstacle, By: step.ByName}
		if step.Until > 0 {
			held.Until = ledger.Time(step.Until)
		}
		s.Held = append(s.Held, held)
		if slices.Contains([]ledger.ObstacleKind{ledger.AwaitsNewcomer, ledger.AwaitsZone, ledger.AwaitsLimit}, step.Obstacle) {
			s.NoSuccessor = append(s.NoSuccessor, vault)
		}
		return
	}
}
