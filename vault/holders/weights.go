package holders

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/placement"
	"holdfast/vault/local"
)

// Weights is what the members' audits say of the nodes' standing: how much of their share
// of new shards they are to get. The file behind it is a cache: without it every node
// gets its whole share until the members are heard.
type Weights struct {
	V     int64        `cbor:"v"`
	At    int64        `cbor:"at"` // ms; when the members were heard
	Nodes []NodeWeight `cbor:"nodes"`
}

// NodeWeight is the standing of one node.
type NodeWeight struct {
	Node   ident.PublicKey `cbor:"node"`
	Weight int64           `cbor:"weight"`           // 0 to ledger.FullWeight
	Lost   bool            `cbor:"lost,omitempty"`   // what it held is repaired
	Failed bool            `cbor:"failed,omitempty"` // it is lost for failed audits, so its own list proves nothing
	Lacks  bool            `cbor:"lacks,omitempty"`  // some of its shards are missing
}

const (
	weightsName    = "weights"
	weightsVersion = 1
	weightsLimit   = 1 << 20
	weightsContext = "holdfast 2026-12 weights of a vault's holders in the cache v1"

	weightsFresh = time.Hour      // the members are not asked again before
	weightsValid = 24 * time.Hour // what they have said is forgotten
)

// of returns the weight of a node; its whole share if nothing is known of it. Standing
// lessens what a node gets, and never takes everything: who has none is found out about by
// giving him a little.
func (w Weights) of(node ident.PublicKey) int {
	for _, n := range w.Nodes {
		if n.Node == node {
			return int(max(1, min(n.Weight, placement.Full)))
		}
	}
	return placement.Full
}

// Lost returns the nodes that the members have given up.
func (w Weights) Lost() map[ident.PublicKey]bool {
	lost := map[ident.PublicKey]bool{}
	for _, n := range w.Nodes {
		if n.Lost {
			lost[n.Node] = true
		}
	}
	return lost
}

// Lacking returns the nodes of which the members miss some shards.
func (w Weights) Lacking() map[ident.PublicKey]bool {
	lacking := map[ident.PublicKey]bool{}
	for _, n := range w.Nodes {
		if n.Lacks {
			lacking[n.Node] = true
		}
	}
	return lacking
}

// Failed reports whether the members have given up a node because it failed their audits.
func (w Weights) Failed(node ident.PublicKey) bool {
	return slices.ContainsFunc(w.Nodes, func(n NodeWeight) bool { return n.Node == node && n.Failed })
}

// LearnWeights brings what is known of the nodes' standing up to date, if it is old.
func (s *Selector) LearnWeights(ctx context.Context) { s.learnWeights(ctx, weightsFresh) }

// RenewWeights is LearnWeights, however recently the members were asked.
func (s *Selector) RenewWeights(ctx context.Context) { s.learnWeights(ctx, 0) }

func (s *Selector) learnWeights(ctx context.Context, fresh time.Duration) {
	now := s.Options.Now()
	path := filepath.Join(s.Home.CacheDir(s.Vault()), weightsName)
	key := s.CacheKey(weightsContext) // a forged file could hide that holders are lost
	if w, ok := readWeights(path, key); ok {
		age := now.Sub(ledger.Time(w.At))
		if age >= 0 && age < weightsValid {
			s.Weights = w
		}
		if age >= 0 && age < fresh {
			return
		}
	}
	reports := s.AskAudits(ctx)
	heard := weigh(reports, s.MinAuditors(), len(s.Charter().Members), now)
	if len(reports) < s.Charter().Quorum() {
		// So few take nothing back, and are asked again. A liar that keeps silent must not hide their findings.
		s.Weights.Nodes = slices.Concat(s.Weights.Nodes, heard.Nodes)
		return
	}
	s.Weights = heard
	if p, err := wire.Encode(s.Weights); err == nil && linkguard.MkdirAll(filepath.Dir(path), 0o700) == nil {
		local.WriteTagged(path, key, p)
	}
}

func readWeights(path string, key [32]byte) (w Weights, ok bool) {
	p, ok := local.ReadTagged(path, key, weightsLimit)
	return w, ok && wire.DecodeVersion(p, weightsVersion, &w) == nil
}

// weigh takes the median of what the members say of each node that so many at least speak
// of. Of other nodes it takes only the faults.
func weigh(reports []ledger.AuditReport, least, members int, now time.Time) Weights {
	w := Weights{V: weightsVersion, At: ledger.Millis(now), Nodes: []NodeWeight{}}
	seen := map[ident.PublicKey]bool{}
	for _, r := range reports {
		for _, h := range r.Holders {
			if seen[h.Node] {
				continue
			}
			seen[h.Node] = true
			judged, ok := Audited(reports, h.Node, least)
			// The state alone would not do: a failed holder changes it by announcing an absence.
			failed := judged.State == ledger.HolderFailed || ledger.HasFailed(reports, h.Node, members)
			n := NodeWeight{h.Node, judged.Weight, failed || judged.State == ledger.HolderGone, failed, judged.Missing > 0}
			if ok || n.Lost || n.Lacks {
				w.Nodes = append(w.Nodes, n)
			}
		}
	}
	return w
}
