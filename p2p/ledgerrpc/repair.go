package ledgerrpc

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/p2p/rpc"
)

// Repair asks a member to audit and repair a vault now.
const Repair Verb = "repair"

func (s *server) repair(x *rpc.Exchange, vault ident.CID) error {
	if s.OnRepair == nil {
		return fmt.Errorf("%w: no such verb", ErrBadRequest)
	}
	s.OnRepair(vault)
	return x.Answer(answer{})
}

// Repair asks the member to audit and repair a vault now, and does not wait for that. A member that lacks
// the verb refuses with ErrBadRequest.
func (m *Member) Repair(ctx context.Context, vault ident.CID) error {
	return m.ask(ctx, Repair, m.vaultRequest(Repair, vault, nil), nil, rpc.Bounds{}, nothing)
}
