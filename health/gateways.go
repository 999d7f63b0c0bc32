package health

import (
	"context"
	"slices"

	"holdfast/internal/concern"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/replica/history"
)

// This file holds what is said of the quotas of gateways. A watch does without it, since each gateway raises its own alarm.

// gatherGateways follows GatherData. It asks the nodes only if a network has a device with the right gateway.
func (f *Facts) gatherGateways(ctx context.Context, s *vault.Session) {
	isGateway := func(d history.Device) bool {
		return d.Grant.Rights == ledger.Gateway && !d.Revoked && d.Grant.ValidAt(f.Now) == nil
	}
	if !f.hasData() || f.Store.Alone || !slices.ContainsFunc(s.Replica.History.Devices(), isGateway) {
		return
	}
	uses, err := s.Registry.DeviceUses(ctx)
	f.Note(PartReports, err)
	for _, u := range uses {
		if isGateway(u.Device) {
			f.Gateways = append(f.Gateways, bucketview.DeviceSpace{
				Grant: u.Grant, Ref: s.Replica.History.DeviceRef(u.Grant.Device), Operators: f.Charter.Operators(),
				Nodes: u.Nodes - u.Silent, Used: u.Used, Free: u.Free, Left: u.Left,
			})
		}
	}
}

// ofGateways leaves out what the gateway on this machine has reported, and the gateways of a vault that a move has replaced.
func (f Facts) ofGateways() (all []concern.Concern) {
	if f.Moves.Folder != "" {
		return nil
	}
	for _, space := range f.Gateways {
		all = append(all, space.Concerns()...)
	}
	return slices.DeleteFunc(all, func(c concern.Concern) bool {
		return slices.ContainsFunc(f.Reported, func(r concern.Concern) bool { return r.Kind == c.Kind && r.Key == c.Key })
	})
}
