package bucketvault

import (
	"context"

	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/buckets/bucketview"
)

// mostClaimed keeps a sum of the nodes' claims from overflowing.
const mostClaimed = 1 << 50

// OwnSpace asks the nodes how much of its quota this device has used. It asks none if there is no quota.
// It waits for the network without the lock, which reads need.
func (v *Vault) OwnSpace(ctx context.Context) bucketview.DeviceSpace {
	v.mu.Lock()
	rep := v.session.Replica
	space := bucketview.DeviceSpace{Grant: rep.History.Grants[v.Device()], Ref: rep.History.DeviceRef(v.Device()), Operators: rep.Charter().Operators()}
	v.mu.Unlock()
	if space.Grant.Quota == 0 {
		return space
	}
	up := v.findNodes(ctx, tablestore.RoomQuery{Exchange: true})
	var asked []ledger.Member
	infoOf := map[ident.PublicKey]func(context.Context, ...ident.PublicKey) (shardrpc.Info, error){}
	v.mu.Lock()
	for _, n := range up {
		if rep.Charter().Admits(n.Certificate.Operator) {
			asked = append(asked, ledger.Member{Node: n.Certificate.Node})
			infoOf[n.Certificate.Node] = rep.Holder(n.Certificate.Node).Info
		}
	}
	v.mu.Unlock()
	ask := func(ctx context.Context, m ledger.Member) (shardrpc.Info, error) { return infoOf[m.Node](ctx) }
	for _, a := range poll.Gather(ctx, asked, poll.Wait{Enough: len(asked), Limit: poll.AskLimit}, ask) {
		if a.Err != nil {
			continue
		}
		used, free := min(max(a.Value.Used, 0), mostClaimed), min(max(a.Value.Free, 0), mostClaimed)
		space.Nodes++
		space.Used += used
		space.Free += free
		space.Left += min(free, max(space.Grant.Quota-used, 0))
	}
	return space
}
