package backuprun

import (
	"context"
	"maps"
	"slices"
	"sync"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/placement/holdings"
	"holdfast/vault"
	"holdfast/vault/holders"
	"holdfast/vault/index"
	"holdfast/vault/object"
)

// Durability says how well the segments of a commit are spread. What is said of one segment is said
// of the one that has fewest shards beyond those that it needs to be safe.
type Durability struct {
	K         int `json:"k"`          // shards that rebuild a segment
	N         int `json:"n"`          // shards that a segment should have
	MinShards int `json:"min_shards"` // that it has
	Target    int `json:"target"`     // the same as n
	Safe      int `json:"-"`          // that it needs so that its margin is one that a status calls safe
	Operators int `json:"operators"`  // that hold its shards
	Zones     int `json:"zones"`      // in which its shards lie
	Missing   int `json:"missing"`    // shards that no node holds yet
}

// DurabilityOf judges segments of this device's lane as a backup that reused them would now. It stores
// nothing. Begin has to be called before.
func DurabilityOf(ctx context.Context, opened *vault.Session, wanted map[ident.CID]bool) (Durability, error) {
	s := sessionOf(opened)
	c, _, err := s.newCommit(ctx, Backup{})
	if err != nil {
		return Durability{}, err
	}
	defer c.close()
	reused := slices.DeleteFunc(slices.Clone(c.dedup.before.Segments), func(seg index.Segment) bool { return !wanted[seg.CID] })
	return c.marginsOf(reused).durabilityNow(ctx, c.entries.open, object.Commit{}), ctx.Err()
}

// margins judges the Durability of a snapshot.
type margins struct {
	marginsSession
	sampler sampler
	reused  []index.Segment // earlier segments that the snapshot refers to
	doubts  doubts          // from the start of the run
}

// marginsSession is what the margins uses of a Session.
type marginsSession interface {
	Charter() ledger.Charter
	weights() holders.Weights
	minShards() int
	Rule() holdings.Rule
	rowsOf(nodes []ident.PublicKey, out func(shard int) bool) (rows []holdings.Row, proved int)
	dataRows(seg index.Segment) int
}

// durability speaks of every segment that the snapshot needs, also of those that
// earlier commits placed. Of these, shards that are unconfirmed or with absent holders do not count.
func (m margins) durability(r *round, done object.Commit, absent map[ident.PublicKey]bool) Durability {
	code := m.Charter().Coded()
	d := Durability{K: code.K, N: code.N, Target: code.N, Safe: m.minShards(), MinShards: code.N, Missing: done.Incomplete}
	operators, zones := map[ident.PublicKey]bool{}, map[string]bool{}
	rule := sync.OnceValue(m.Rule) // it looks at the disks, which whole data does not need
	for _, seg := range done.Segments {
		for _, node := range seg.Nodes {
			if !node.IsZero() {
				operators[r.nodes[node].cert.Operator] = true
				zones[ledger.ZoneOf(r.nodes[node].cert.Operator, r.nodes[node].cert.Zone)] = true
			}
		}
		if rows, have := m.rowsOf(seg.Nodes, func(int) bool { return false }); have < code.N {
			d.weigh(have, code, rule().Needed(code, rows))
		}
	}
	d.Operators, d.Zones = len(operators), len(zones)
	counted := map[ident.CID]bool{}
	for _, seg := range m.reused {
		if m.isWhole(seg, absent, code.N) || counted[seg.CID] {
			continue
		}
		counted[seg.CID] = true
		d.Missing += len(seg.Nodes) - placed(seg.Nodes)
		rows, left := m.rowsOf(seg.Nodes, func(shard int) bool { return absent[seg.Nodes[shard]] || m.doubts.shards.has(seg, shard) })
		if left < code.N || len(seg.Nodes) != code.N {
			own := erasure.Code{K: m.dataRows(seg), N: len(seg.Nodes)}
			d.weigh(left, own, rule().Needed(own, rows))
		}
	}
	return d
}

// isWhole reports whether a reused segment has n shards that all count, as nearly all have. It then changes no Durability.
func (m margins) isWhole(seg index.Segment, absent map[ident.PublicKey]bool, n int) bool {
	for shard, node := range seg.Nodes {
		if node.IsZero() || absent[node] || m.doubts.shards.has(seg, shard) {
			return false
		}
	}
	return len(seg.Nodes) == n
}

// weigh takes in a segment, which may be of an earlier code: whole it is no less safe than before.
func (d *Durability) weigh(have int, code erasure.Code, safe int) {
	if have-safe < d.MinShards-d.Safe {
		d.K, d.N, d.Target, d.MinShards, d.Safe = code.K, code.N, code.N, have, safe
	}
}

// durabilityNow is durability after asking the holders of reused segments that this round has not
// found, that did not answer at the start, or that members have given up. One that does not confirm its
// shards is absent. So is one that has failed audits, whatever it would say.
func (m margins) durabilityNow(ctx context.Context, r *round, done object.Commit) Durability {
	done = m.withoutUnread(ctx, r, done)
	lost := m.weights().Lost()
	drawn := m.sampler.drawSamples(m.reused, func(node ident.PublicKey) bool {
		_, found := r.nodes[node]
		return !found || m.doubts.unheard[node] || lost[node]
	})
	absent := map[ident.PublicKey]bool{}
	for node := range drawn {
		absent[node] = true
	}
	worst := m.durability(r, done, absent)
	if len(absent) == 0 {
		return worst
	}
	limit := heldGlance
	if worst.MinShards < worst.Safe {
		limit = poll.AskLimit
	}
	maps.DeleteFunc(drawn, func(node ident.PublicKey, _ []shardrpc.Ref) bool { return m.weights().Failed(node) })
	for node, all := range m.sampler.askSamples(ctx, drawn, limit) {
		absent[node] = !all
	}
	return m.durability(r, done, absent)
}
