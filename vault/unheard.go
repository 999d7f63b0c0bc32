package vault

import (
	"context"
	"sync"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/index"
	"holdfast/vault/poll"
	"holdfast/vault/segments"
)

// Members that are new, or have lost their stores, vote before they have heard of the releases of earlier
// charters. They would certify a snapshot whose segments are in the trash, or erased. Holders follow
// such a release no further until these members confirm it, so it is enough to ask them once.
//
// SPEC: Before its first entry under a new charter, a writer asks the holders of its segments by `has`

// leaveDropped has nothing built on segments that holders have dropped under an earlier charter.
func (c *commit) leaveDropped(ctx context.Context) {
	if head, ok := c.History.Head(c.Device()); !ok || head.Entry.Charter == c.Charter().CID() {
		return
	}
	var asked []index.Segment
	for _, seg := range c.before.Segments {
		if !c.Index.IsReleased(seg.CID) {
			asked = append(asked, seg)
		}
	}
	confirmed, deniers := c.askHolders(ctx, asked)
	var dropped []ident.CID
	for _, seg := range asked {
		// Liars alone must not have everything sent again when the others are slow.
		liars := min(c.Charter().Faults(), countNodes(seg)/2)
		if len(deniers[seg.CID]) > liars && confirmed[seg.CID] < segments.DataRows(c.Replica, seg) {
			dropped = append(dropped, seg.CID)
		}
	}
	if len(dropped) > 0 {
		c.avoidFromNow(dropped)
	}
}

// countNodes returns how many nodes hold shards of a segment.
func countNodes(seg index.Segment) int {
	nodes := map[ident.PublicKey]bool{}
	for _, node := range seg.Nodes {
		nodes[node] = true
	}
	delete(nodes, ident.PublicKey{})
	return len(nodes)
}

// askHolders returns, by segment, how many shards holders confirm, and the nodes that say they lack one.
func (s *Session) askHolders(ctx context.Context, asked []index.Segment) (confirmed map[ident.CID]int, deniers map[ident.CID]map[ident.PublicKey]bool) {
	confirmed, deniers = map[ident.CID]int{}, map[ident.CID]map[ident.PublicKey]bool{}
	placed := map[ident.PublicKey][]shardrpc.Ref{}
	for _, seg := range asked {
		for i, node := range seg.Nodes {
			if !node.IsZero() {
				placed[node] = append(placed[node], shardrpc.Ref{Segment: seg.CID, Index: i})
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, poll.WriteLimit)
	defer cancel()
	var mu sync.Mutex
	var group sync.WaitGroup
	for node, refs := range placed {
		holder := s.Holder(node)
		group.Go(func() {
			has, err := holder.Has(ctx, refs)
			if err != nil || len(has) != len(refs) {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			for i, ref := range refs {
				switch {
				case has[i]:
					confirmed[ref.Segment]++
				case deniers[ref.Segment] == nil:
					deniers[ref.Segment] = map[ident.PublicKey]bool{node: true}
				default:
					deniers[ref.Segment][node] = true
				}
			}
		})
	}
	group.Wait()
	return confirmed, deniers
}
