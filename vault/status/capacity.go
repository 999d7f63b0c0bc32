package status

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p"
	"holdfast/p2p/shardrpc"
	"holdfast/store/seats"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// Capacity is the vault's room: how much this device can add before a full node costs new data a shard.
// Its sizes are after compression and before redundancy.
type Capacity struct {
	Known bool // false if too few nodes are up for a backup; the rest is then zero
	Bytes int64
	Used  int64 // by the vault, or by this device if its quota is the limit

	LimitedBy []string // the operators at which more space would help, the one with the least first
	Quota     bool     // at all of these, the limit is this device's quota
	Kept      bool     // some of these keep their last room for participants that use less

	LastBackup int64 // what this device's last backup added; only with Kept, and not for the first backup of its paths

	Relief      []Relief // partial drains that would give room; looked for only when the room is low
	Returning   []string // operators of LimitedBy whose partial drains have yet to free their space
	AfterDrains int64    // what Bytes would be after all of these drains
}

// Low reports whether no more than a tenth of the room is left, or less than LastBackup.
func (c Capacity) Low() bool {
	isShort := c.Bytes <= c.Used/9 || c.Bytes < c.LastBackup
	return c.Known && isShort
}

// spaceReports is what the nodes have said of their space.
type spaceReports map[ident.PublicKey]shardrpc.Info

// isOutOfOrder reports whether a node offers no space for another reason than being full: its disk fails or
// cannot be reported on, or the vault's allowance has ended.
func (r spaceReports) isOutOfOrder(n p2p.Node) bool {
	if n.Space > 0 {
		return false
	}
	info, reported := r[nodeOf(n)]
	hasEnded := !info.Until.IsZero() && !info.Clock.Before(info.Until)
	return !reported || hasEnded || info.Failing
}

// hasFault reports whether a node offers no space because its disk fails, or cannot be reported on.
func (r spaceReports) hasFault(n p2p.Node) bool {
	info, reported := r[nodeOf(n)]
	isUnexplained := !reported && n.Space <= 0
	return info.Failing || isUnexplained
}

// leftOf returns what this device can add at a node.
func leftOf(info shardrpc.Info) int64 {
	if info.Quota > 0 {
		return min(info.Free, info.Quota-info.Used)
	}
	return info.Free
}

// measureCapacity follows weigh.
func (insp *Inspector) measureCapacity(st *Status, m *custody.Map) Capacity {
	working := slices.DeleteFunc(st.withDisksShared(), st.spaces.isOutOfOrder)
	bytes, limits, known := insp.holders.Fill(working, insp.gatewayReserve(st, m))
	if !known {
		return Capacity{}
	}
	c := Capacity{Known: true, Bytes: bytes, Used: st.Report.Bytes, Quota: len(limits) > 0}
	for _, n := range limits {
		name := st.nameOfNode(n)
		if n.Partial.Active && !slices.Contains(c.Returning, name) {
			c.Returning = append(c.Returning, name)
		}
		if !slices.Contains(c.LimitedBy, name) {
			c.LimitedBy = append(c.LimitedBy, name)
		}
		info := st.spaces[nodeOf(n)]
		c.Quota = c.Quota && leftOf(info) < info.Free
		c.Kept = c.Kept || info.Kept > 0
	}
	c.Kept = c.Kept && !c.Quota
	if c.Kept {
		c.LastBackup = insp.addedByLastBackup()
	}
	if c.Quota {
		code := st.charter.Coded()
		c.Used = 0
		for _, info := range st.spaces {
			c.Used += min(info.Used, mostUsed) / int64(code.N) * int64(code.K)
		}
	}
	if c.Low() && !c.Quota && len(st.store.disks) == 0 {
		c.Relief, c.AfterDrains = insp.findRelief(st, m, working, limits)
	}
	return c
}

// addedByLastBackup returns 0 after the first backup of some paths, which says nothing about the next one.
func (insp *Inspector) addedByLastBackup() (bytes int64) {
	links := insp.History.Lanes[insp.Device()]
	for i, last := range slices.Backward(links) {
		if !last.MayBeBackup() || last.IsTagRecord() {
			continue
		}
		if !slices.ContainsFunc(links[:i], func(l history.Link) bool { return l.Entry.Source == last.Entry.Source }) {
			return 0
		}
		for rows := insp.History.Introduced.Entries[last.CID].Rows; len(rows) > 0; {
			var row history.PlacedRow
			row, rows = history.NextRow(rows)
			bytes += row.Size
		}
		break
	}
	return bytes
}

// FreeingRoom is what the nodes take of writes that free space, in bytes before redundancy.
type FreeingRoom struct {
	Bytes    int64
	WithKept int64 // if the operators let the vault use the room that they keep for others
	Quota    bool  // the limit is this device's quota
}

// RoomForFreeing is not known if too few nodes are up. Nor is it known where the disks of an own store are the limit,
// since the store lends its headroom to such writes.
func (insp *Inspector) RoomForFreeing(ctx context.Context) (_ FreeingRoom, known bool) {
	up := insp.holders.NodesUp(ctx)
	working, reports := insp.withinQuotas(ctx, up)
	allowed := slices.Clone(working)
	for i, n := range up {
		if info := reports[nodeOf(n)]; n.Space > 0 && info.Kept > 0 {
			freeing, all := info, info
			freeing.Free, all.Free = info.Free+info.Freeing, info.Free+info.Kept
			working[i].Space, allowed[i].Space = max(leftOf(freeing), 0), max(leftOf(all), 0)
		}
	}
	keeps := func(n p2p.Node) bool { info := reports[nodeOf(n)]; return info.Kept > 0 && leftOf(info) == info.Free }
	bytes, limits, known := insp.fillPastFullNodes(slices.DeleteFunc(working, reports.isOutOfOrder), keeps)
	room := FreeingRoom{Bytes: bytes, WithKept: bytes}
	if slices.ContainsFunc(limits, keeps) {
		room.WithKept, _, _ = insp.fillPastFullNodes(slices.DeleteFunc(allowed, reports.isOutOfOrder), func(p2p.Node) bool { return false })
		return room, known
	}
	room.Quota = len(limits) > 0 && !slices.ContainsFunc(limits, func(n p2p.Node) bool { info := reports[nodeOf(n)]; return leftOf(info) == info.Free })
	return room, known && !seats.IsNetwork(insp.Charter().Network)
}

// fillPastFullNodes goes on without a full node, as a write does while it can place enough shards. It ends at a node that stops it.
func (insp *Inspector) fillPastFullNodes(nodes []p2p.Node, stops func(p2p.Node) bool) (bytes int64, limits []p2p.Node, known bool) {
	for {
		more, full, isEnough := insp.holders.Fill(nodes, func(int64) int64 { return 0 })
		if !isEnough {
			return bytes, limits, known
		}
		bytes, limits, known = max(bytes, more), full, true
		if len(full) == 0 || slices.ContainsFunc(full, stops) {
			return bytes, limits, known
		}
		nodes = slices.DeleteFunc(nodes, func(n p2p.Node) bool { return nodeOf(n) == nodeOf(full[0]) })
	}
}

// nameOfNode returns what the vault calls a node's operator.
func (st Status) nameOfNode(n p2p.Node) string {
	if member, ok := st.charter.Member(n.Certificate.Operator); ok {
		return member.Name
	}
	return n.Certificate.Name
}

// mostUsed keeps a sum of the nodes' claims from overflowing.
const mostUsed = 1 << 50

// withDisksShared returns the nodes that are up. Each seat of a store reports all free space of its disk, and gets its part here.
func (st Status) withDisksShared() []p2p.Node {
	up := slices.Clone(st.up)
	for _, d := range st.store.disks {
		for i, n := range up {
			if info, ok := st.spaces[nodeOf(n)]; ok && slices.Contains(d.Nodes, nodeOf(n)) {
				up[i].Space = min(n.Space, info.Free/int64(len(d.Nodes)))
			}
		}
	}
	return up
}

// gatewayReserve returns what a gateway would leave free at each node, if all added data went into the buckets.
func (insp *Inspector) gatewayReserve(st *Status, m *custody.Map) func(added int64) int64 {
	b := st.Buckets
	if b == nil || b.Deleted || b.Blind {
		return func(int64) int64 { return 0 }
	}
	k, stored := st.charter.Coded().K, insp.bucketBytes(m)+b.Uncommitted
	return func(added int64) int64 { return b.FreeAtRefusal(k, stored+added) }
}

// bucketBytes returns the size of the buckets' segments.
func (insp *Inspector) bucketBytes(m *custody.Map) (bytes int64) {
	ofBuckets, _ := segments.OfReadCommits(insp.Replica) // the map was made from the same entries
	for _, s := range ofBuckets.Segments {
		if seg, ok := m.Find(s.CID); ok {
			bytes += seg.Bytes()
		}
	}
	return bytes
}
