package node

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/audit"
	"holdfast/node/backupwatch"
	"holdfast/node/policy"
	"holdfast/node/volume"
)

// safety says how safe the segments of this node's vaults are, as it knows from its
// ledgers and its audits. A large vault takes a while to count, so its figures are
// reused for many times as long as that took.
type safety struct {
	now      func() time.Time
	silences silences

	readsBackups bool // only a closed network has participants to judge

	mu      sync.Mutex
	counted map[ident.CID]countedSafety
}

// marginCounter counts the margin of one vault.
type marginCounter func(p *volume.Stores, vault ident.CID) (vaultMargin, error)

type countedSafety struct {
	custody CustodyStatus
	catalog catalog
	margin  vaultMargin // without a level unless this node is a member
	until   time.Time
}

const (
	countingShare = 20 // figures are reused for so many times as long as their count took

	// reusePerSegment bounds that by the vault's size. A count also takes long if it waits for a disk or a busy
	// processor, and its figures must not hide new losses then.
	reusePerSegment = time.Second / 10_000

	// countingTime bounds the counting for one status. A busy node with many vaults would otherwise
	// use up lookPatience, and report that its disk does not answer.
	countingTime = lookPatience / 3
	leastCounted = 4 // vaults, however late it is
)

func newSafety(now func() time.Time) *safety {
	return &safety{now: now, counted: map[ident.CID]countedSafety{}}
}

// vaults lists the vaults of which something is here, sorted by ID.
func (s *safety) vaults(p *volume.Stores, rules *policy.Policy, marginOf marginCounter) []VaultStatus {
	usage := p.Book.VaultUsage()
	for v, u := range usage {
		u.Shards = max(0, u.Shards-p.Book.LogsOf(v).Shards)
		usage[v] = u
	}
	all, ledgers := []VaultStatus{}, p.Member.All()
	counted := s.count(p, ledgers, marginOf)
	for _, v := range ledgers {
		u := usage[v]
		delete(usage, v)
		one := VaultStatus{Vault: v.String(), Member: true, Bytes: u.Bytes, Shards: u.Shards, Holders: holdersOf(p.Board, v)}
		one.Quota, _ = rules.Allowed(v)
		if c, ok := counted[v]; ok {
			one.Custody, one.Catalog = &c.custody, &c.catalog.CatalogStatus
			one.backups = c.catalog.backups
			if c.margin.Level != "" {
				one.Report, one.losses = &c.margin.Report, &c.margin
			}
		}
		all = append(all, one)
	}
	for v, u := range usage {
		quota, _ := rules.Allowed(v)
		all = append(all, VaultStatus{Vault: v.String(), Bytes: u.Bytes, Shards: u.Shards, Quota: quota})
	}
	slices.SortFunc(all, func(a, b VaultStatus) int { return cmp.Compare(a.Vault, b.Vault) })
	return all
}

// count returns the figures of the vaults whose ledgers can be read. It counts the oldest ones anew first.
// Once countingTime is over, the others keep their last figures, if they have any. The result must not be changed.
func (s *safety) count(p *volume.Stores, vaults []ident.CID, marginOf marginCounter) map[ident.CID]countedSafety {
	end := s.now().Add(countingTime)
	s.mu.Lock()
	defer s.mu.Unlock()
	counted := make(map[ident.CID]countedSafety, len(vaults))
	older := func(a, b ident.CID) int { return s.counted[a].until.Compare(s.counted[b].until) }
	for i, vault := range slices.SortedFunc(slices.Values(vaults), older) {
		c, ok := s.counted[vault]
		if now := s.now(); !now.Before(c.until) && (i < leastCounted || now.Before(end)) {
			c, ok = s.of(p, vault, c.catalog, marginOf)
		}
		if ok {
			counted[vault] = c
		}
	}
	s.counted = counted
	return counted
}

// one returns the figures of a vault; zero if its ledger cannot be read. It does not change the maps that count has returned.
func (s *safety) one(p *volume.Stores, vault ident.CID, marginOf marginCounter) countedSafety {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.counted[vault]
	if s.now().Before(c.until) {
		return c
	}
	c, ok := s.of(p, vault, c.catalog, marginOf)
	if ok {
		s.counted = maps.Clone(s.counted)
		s.counted[vault] = c
	}
	return c
}

// of counts one vault, unless its ledger says nothing.
func (s *safety) of(p *volume.Stores, vault ident.CID, last catalog, marginOf marginCounter) (c countedSafety, ok bool) {
	begun := s.now()
	m, err := p.Member.Custody(vault)
	if err != nil {
		return c, false
	}
	if c.catalog, err = catalogOf(p, vault, begun, last); err != nil {
		return c, false
	}
	if s.readsBackups && c.catalog.backups == nil {
		c.catalog.backups, _ = backupwatch.ReadHistory(p.Member, vault) // without it, the participant's state is unknown
	}
	c.custody = countSafety(m, p.Board, vault)
	c.margin, _ = marginOf(p, vault) // a former member audits nothing
	ended := s.now()
	// SPEC: A node reuses a vault's figures for at most one second per 10,000 segments.
	c.until = ended.Add(min(countingShare*ended.Sub(begun), time.Duration(m.Len())*reusePerSegment))
	return c, true
}

// countSafety takes away the shards of the holders that do not serve now, and those that
// are missing, and counts what is left.
func countSafety(m *custody.Map, board *audit.Board, vault ident.CID) CustodyStatus {
	loss := m.Loss()
	for _, h := range board.Holders(vault) {
		if h.State != ledger.HolderOK && h.State != ledger.HolderDraining {
			loss.Node(h.Node)
		}
	}
	for s := range board.Missing(vault) {
		if audit.Holds(m, s.Node, s.Shard) {
			loss.Shard(s.Segment, s.Index)
		}
	}
	return custodyOf(m.Judge(loss))
}

// riskMargin is the margin up to which a segment that lacks shards is at risk.
const riskMargin = 2

// custodyOf counts by the code of the worst segment: a vault has mostly one.
func custodyOf(r custody.Report) CustodyStatus {
	c := CustodyStatus{Segments: int64(r.Segments), Below: int64(r.Below), Lost: int64(r.LostCount), AtRisk: int64(r.LostCount)}
	if r.Segments == 0 {
		return c
	}
	c.Worst, c.Target = r.Worst.Margin(), r.Worst.Code.N-r.Worst.Code.K
	c.Margins = make([]int64, c.Target+1)
	for margin, n := range r.Margins {
		for margin >= len(c.Margins) {
			c.Margins = append(c.Margins, 0)
		}
		if margin >= 0 {
			c.Margins[margin] = int64(n)
		}
		if margin >= 0 && margin <= min(riskMargin, c.Target-1) {
			c.AtRisk += int64(n)
		}
	}
	return c
}

// holdersOf lists what audits have found.
func holdersOf(board *audit.Board, vault ident.CID) (all []HolderStatus) {
	for _, h := range board.Holders(vault) {
		all = append(all, HolderStatus{
			Node: h.Node.String(), State: string(h.State), Since: h.Since, Proof: h.Proof, Weight: h.Weight, Why: h.Why,
			Shards: h.Shards, Missing: h.Missing, Passed: h.Passed, Failed: h.Failed, Timeouts: h.Timeouts,
		})
	}
	return all
}
