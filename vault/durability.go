package vault

import (
	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/vault/object"
)

// Durability says how well the segments of a commit are spread. What is said of one segment is said
// of the one that has fewest shards beyond those that it needs to be safe.
type Durability struct {
	K         int `json:"k"`
	N         int `json:"n"`
	MinShards int `json:"min_shards"` // that it has
	Target    int `json:"target"`
	Safe      int `json:"-"` // that it needs so that its margin is one that a status calls safe
	Operators int `json:"operators"`
	Zones     int `json:"zones"`
	Missing   int `json:"missing"` // shards that nobody holds yet
}

// durability speaks of every segment that the snapshot needs, also of those that
// earlier commits placed.
func (c *commit) durability(r *round, done object.Commit) Durability {
	code := c.Charter().Coded()
	d := Durability{K: code.K, N: code.N, Target: code.N, Safe: c.Holders.MinShards(), MinShards: code.N, Missing: done.Incomplete}
	operators, zones := map[ident.PublicKey]bool{}, map[string]bool{}
	for _, seg := range done.Segments {
		have := 0
		for _, node := range seg.Nodes {
			if !node.IsZero() {
				have++
				operators[r.nodes[node].cert.Operator] = true
				zones[typed.Place(r.nodes[node].cert.Zone)] = true
			}
		}
		d.MinShards = min(d.MinShards, have)
	}
	d.Operators, d.Zones = len(operators), len(zones)
	counted := map[ident.CID]bool{}
	for _, seg := range c.reused {
		if counted[seg.CID] {
			continue
		}
		counted[seg.CID] = true
		have := placed(seg.Nodes)
		d.Missing += len(seg.Nodes) - have
		if have < code.N || len(seg.Nodes) != code.N {
			own := erasure.Code{K: c.DataRows(seg), N: len(seg.Nodes)}
			d.weigh(have, own, c.Holders.MinShardsOf(own))
		}
	}
	return d
}

// weigh takes in a segment, which may be of an earlier code: whole it is no less safe than before.
func (d *Durability) weigh(have int, code erasure.Code, safe int) {
	if have-safe < d.MinShards-d.Safe {
		d.K, d.N, d.Target, d.MinShards, d.Safe = code.K, code.N, code.N, have, safe
	}
}
