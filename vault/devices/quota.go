package devices

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/store/seats"
	"holdfast/vault/holders"
	"holdfast/vault/replica"
)

// This file holds the quota that keeps a stolen gateway from filling its vault.

// UsualQuota, in place of a quota, asks for that of a new device: none, unless it is a gateway in a network.
const UsualQuota = -1

// leastUsualQuota is what a node must take for a takeover and its first writes. A fuller vault gives no quota.
const leastUsualQuota = 4 << 20

// TotalQuota returns a grant's quota on all operators together, as a person gives it.
func TotalQuota(g ledger.Grant, c ledger.Charter) int64 {
	return g.Quota * int64(max(c.Operators(), 1))
}

// nodeQuota returns what each node takes from a new device at most. Total may be UsualQuota.
func nodeQuota(ctx context.Context, rep *replica.Replica, rights ledger.Rights, total int64) int64 {
	if total != UsualQuota {
		return quotaOfNode(total, rep.Charter())
	}
	if rights != ledger.Gateway || seats.IsNetwork(rep.Charter().Network) {
		return 0
	}
	selector := holders.New(rep)
	return fourFifths(withFreeSpace(ctx, rep, selector.NodesUp(ctx)), func(nodes []p2p.Node) int64 {
		bytes, _, _ := selector.Fill(nodes, func(int64) int64 { return 0 }) // 0 if too few nodes are up
		return bytes
	})
}

// withFreeSpace returns the nodes that say how much of the vault they can take, each with that space.
func withFreeSpace(ctx context.Context, rep *replica.Replica, up []p2p.Node) (nodes []p2p.Node) {
	var asked []ledger.Member
	for _, n := range up {
		if rep.Charter().Admits(n.Certificate.Operator) {
			asked = append(asked, ledger.Member{Node: n.Certificate.Node})
		}
	}
	free := map[ident.PublicKey]int64{}
	wait := poll.Wait{Enough: len(asked), Limit: poll.AskLimit}
	for _, a := range poll.Gather(ctx, asked, wait, func(ctx context.Context, m ledger.Member) (shardrpc.Info, error) {
		return rep.Holder(m.Node).Info(ctx)
	}) {
		if a.Err == nil {
			free[a.Member.Node] = max(a.Value.Free, 0)
		}
	}
	for _, n := range up {
		if space, hasAnswered := free[n.Certificate.Node]; hasAnswered {
			n.Space = space
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// fourFifths returns the largest quota for each node under which four fifths of the data fit that fit without one.
// It returns 0 if that is too little to work with.
//
// SPEC: A device that is newly enrolled as a gateway in a network gets a quota of four fifths of the vault's free space.
func fourFifths(nodes []p2p.Node, fits func([]p2p.Node) int64) int64 {
	var low, high int64
	for _, n := range nodes {
		high = max(high, n.Space)
	}
	allowed := fits(nodes) / 5 * 4
	for allowed > 0 && high-low > 1<<10 {
		quota, limited := low+(high-low)/2, slices.Clone(nodes)
		for i := range limited {
			limited[i].Space = min(limited[i].Space, quota)
		}
		if fits(limited) <= allowed {
			low = quota
		} else {
			high = quota
		}
	}
	if low < leastUsualQuota {
		return 0
	}
	return low
}

// LimitOwnGrant gives the profile's grant a quota before it is enrolled. Total may be UsualQuota. It saves nothing.
func LimitOwnGrant(ctx context.Context, rep *replica.Replica, owner ident.PrivateKey, total int64) error {
	g, err := ledger.ReadGrant(rep.Profile.Grant)
	if err != nil {
		return err
	}
	g.Quota = nodeQuota(ctx, rep, g.Rights, total)
	if g.Quota == 0 {
		return nil
	}
	g.Issued++ // the nodes have seen the grant without it, and of two grants the later counts
	signed, err := ledger.SignGrant(owner, g)
	if err == nil {
		rep.Profile.Grant = signed
	}
	return err
}
