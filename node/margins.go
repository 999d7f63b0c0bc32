package node

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/member"
	"holdfast/node/audit"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/placement/margin"
	"holdfast/placement/margin/marginrpc"
)

// This file gives package margin the losses that this node's own audits and connections show. It needs no quorum.

// vaultMargin is a vault's margin, with what an alert says about it.
type vaultMargin struct {
	margin.Report
	lost  []lostNode // those that have lasted
	owner string     // its name in a closed network's list; empty if it is unknown

	isEvicted bool // by this node, whose operator then needs no alert about it
}

// lostNode is a node that a vault has to do without.
type lostNode struct {
	node    ident.PublicKey
	name    string // of its operator
	isDown  bool
	leaving bool
}

// marginOf counts the margin of a vault of which this node is a member.
func (n *Node) marginOf(p *volume.Stores, vault ident.CID) (vaultMargin, error) {
	v, err := ledgerOf(p, vault)
	if err != nil {
		return vaultMargin{}, err
	}
	if _, isMember := v.Charter.MemberByNode(n.keys.Cert.Node); !isMember {
		return vaultMargin{}, marginrpc.ErrUnknown
	}
	found := n.lossesOf(p, v)
	m := vaultMargin{Report: v.Judge(found), isEvicted: n.policy.Evicted(vault)}
	m.Report, m.lost = n.weighLogs(p, m.Report, vault, found.Lasting)
	if !m.Level.NeedsPerson() {
		return m, nil
	}
	if m.Mend == margin.Follow && awaitsChange(p, vault) { // the owner may have done that, and must now wait
		m.Mend = margin.AskStatus
	}
	for _, node := range found.Lasting.Nodes() {
		m.lost = append(m.lost, lostNode{
			node: node, name: operatorName(v, node),
			isDown: slices.Contains(found.Lasting.Down, node), leaving: !slices.Contains(found.Lasting.Voteless, node),
		})
	}
	if n.keeper != nil && n.keeper.List() != nil {
		payer, _ := n.keeper.List().OfOwner(v.Charter.Owner)
		m.owner = payer.Label
	}
	return m, nil
}

// reportMargin returns what this node tells guardians of a vault.
func (n *Node) reportMargin(ctx context.Context, vault ident.CID) (r margin.Report, err error) {
	err = n.volume.Use(ctx, func(p *volume.Stores) error {
		r = n.safety.one(p, vault, n.marginOf).margin.Report
		return nil
	})
	if err == nil && r.Level == "" {
		err = marginrpc.ErrUnknown
	}
	return r, err
}

func ledgerOf(p *volume.Stores, vault ident.CID) (v margin.Vault, err error) {
	if v.Charter, err = p.Member.Charter(vault); err != nil {
		return v, err
	}
	v.Custody, err = p.Member.Custody(vault)
	return v, err
}

func operatorName(v margin.Vault, node ident.PublicKey) string {
	if m, isMember := v.Charter.MemberByNode(node); isMember {
		return m.Name
	}
	for _, number := range v.Custody.Of(node) {
		if m, isMember := v.Charter.Member(v.Custody.Holders()[number].Operator); isMember {
			return "a server of " + m.Name
		}
	}
	return "node " + node.Short()
}

// lossesOf reads the audits of a vault.
func (n *Node) lossesOf(p *volume.Stores, v margin.Vault) margin.Findings {
	vault, now, grace := v.Charter.ID(), n.now(), n.takeover.Grace()
	f := contacts{
		charter: v.Charter, self: n.keys.Cert.Node, holders: p.Board.Holders(vault), silences: &n.safety.silences, leaves: n.leaving(),
		isSilent: n.lostVotes.IsSilent, isConnected: func(node ident.PublicKey) bool { return n.host.PathTo(node) != p2p.NoPath },
		isGone: n.goneNodes(), now: now, started: n.started, grace: grace, auditEvery: n.config.AuditEvery.Or(audit.DefaultEvery),
	}.findings()
	f.Closed = n.keeper != nil
	own, ownLost := p.Member.VotesLost(vault)
	for _, m := range v.Charter.Members {
		isOwnAndLost := ownLost && m.Node == own.Node
		if isOwnAndLost || n.lostVotes.Has(members.Voter{Vault: vault, Vote: m.Vote}) {
			f.Now.Voteless = append(f.Now.Voteless, m.Node)
		}
	}
	f.Now.Evicting = n.evicting(vault)
	f.Lasting.Evicting, f.Lasting.Voteless = f.Now.Evicting, f.Now.Voteless
	f.Now.Shards, f.Lasting.Shards = missingShards(p.Board, v, now.Add(-grace))
	return f
}

// goneNodes returns a test for the other nodes of a closed network that have said hello, and have no connection now.
func (n *Node) goneNodes() (isGone func(ident.PublicKey) bool) {
	greeted := map[ident.PublicKey]bool{}
	if n.keeper != nil {
		for _, known := range n.host.Known() {
			greeted[known.Certificate.Node] = !known.Seen.IsZero()
		}
		delete(greeted, n.keys.Cert.Node)
	}
	return func(node ident.PublicKey) bool { return greeted[node] && n.host.PathTo(node) == p2p.NoPath }
}

// missingShards returns the shards that their holders lack, and those that were missing at an earlier time too.
// Old is nil if there are none.
func missingShards(board *audit.Board, v margin.Vault, earlier time.Time) (all, old *custody.Loss) {
	all = v.Custody.Loss()
	for s := range board.Missing(v.Charter.ID()) {
		if !audit.Holds(v.Custody, s.Node, s.Shard) {
			continue
		}
		all.Shard(s.Segment, s.Index)
		if s.Since.After(earlier) {
			continue
		}
		if old == nil {
			old = v.Custody.Loss()
		}
		old.Shard(s.Segment, s.Index)
	}
	return all, old
}

// awaitsChange reports whether a vault has an open request for a charter.
func awaitsChange(p *volume.Stores, vault ident.CID) bool {
	open, _ := p.Member.Concerns(vault) // without them, the usual step is named
	return slices.ContainsFunc(open, func(k member.Concern) bool { return k.Case.Asked().Kind == ledger.RequestCharter })
}
