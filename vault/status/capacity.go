package status

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/history"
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

// isOutOfOrder reports whether a node offers no space for another reason than being full: it cannot report on its
// disk, or the vault's allowance has ended.
func (r spaceReports) isOutOfOrder(n p2p.Node) bool {
	if n.Space > 0 {
		return false
	}
	info, reported := r[nodeOf(n)]
	hasEnded := !info.Until.IsZero() && !info.Clock.Before(info.Until)
	return !reported || hasEnded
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

// RoomForFreeing is Capacity.Bytes for writes that free space. It is known only if the room that nodes keep for
// others is what limits it.
func (insp *Inspector) RoomForFreeing(ctx context.Context) (bytes int64, known bool) {
	up := insp.holders.NodesUp(ctx)
	working, reports := insp.withinQuotas(ctx, up)
	keeps := map[ident.PublicKey]bool{}
	for i, n := range up {
		info := reports[nodeOf(n)]
		info.Free += info.Freeing
		if n.Space > 0 && info.Kept > 0 {
			working[i].Space = max(leftOf(info), 0)
			keeps[nodeOf(n)] = leftOf(info) == info.Free
		}
	}
	bytes, limits, known := insp.holders.Fill(slices.DeleteFunc(working, reports.isOutOfOrder), func(int64) int64 { return 0 })
	return bytes, known && slices.ContainsFunc(limits, func(n p2p.Node) bool { return keeps[nodeOf(n)] })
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
