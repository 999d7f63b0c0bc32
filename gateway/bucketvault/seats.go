package bucketvault

import (
	"context"
	"fmt"

	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
)

// Seats implements tablestore.Ledger.
func (v *Vault) Seats(ctx context.Context, before []tablestore.Seat) ([]tablestore.Seat, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	code := v.session.Replica.Charter().Coded()
	selector := v.session.Holders
	selector.LearnWeights(ctx)
	up, operators := selector.NodesUpPromptly(ctx), map[ident.PublicKey]ident.PublicKey{}
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	v.noteZones(up)
	for _, n := range up {
		operators[n.Certificate.Node] = n.Certificate.Operator
	}
	var nodes []ident.PublicKey
	for _, seat := range before {
		nodes = append(nodes, seat.Node)
	}
	nodes, err := selector.Seats(code, nodes, up)
	if err != nil {
		return nil, fmt.Errorf("choose holders for the logs: %w", err)
	}
	seats := make([]tablestore.Seat, len(nodes))
	for row, node := range nodes {
		if !node.IsZero() {
			seats[row] = tablestore.Seat{Node: node, Operator: operators[node]}
		} else if len(before) == len(seats) { // it has no substitute, and may come back
			seats[row] = before[row]
		}
	}
	return seats, nil
}
