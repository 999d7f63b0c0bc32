package node

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/audit"
	"holdfast/node/members"
	"holdfast/placement/margin"
)

// This file holds which nodes of a vault count as down or leaving for its margin, and when that has lasted.

// contacts is what a member knows of how the nodes of one vault answer.
type contacts struct {
	charter  ledger.Charter
	self     ident.PublicKey
	holders  []audit.Holder
	silences *silences
	leaves   bool // this node, which knows that before its audits do

	isSilent    func(members.Voter) bool // when this node last caught up
	isConnected func(node ident.PublicKey) bool
	isGone      func(node ident.PublicKey) bool // its connection has ended, where nodes keep theirs open

	now, started      time.Time
	grace, auditEvery time.Duration
}

// findings returns the nodes that are down or leaving.
func (c contacts) findings() (f margin.Findings) {
	noteDown := func(node ident.PublicKey, lasting bool) {
		f.Now.Down = append(f.Now.Down, node)
		if lasting {
			f.Lasting.Down = append(f.Lasting.Down, node)
		}
	}
	if c.leaves {
		f.Now.Leaving, f.Lasting.Leaving = append(f.Now.Leaving, c.self), append(f.Lasting.Leaving, c.self)
	}
	audited := map[ident.PublicKey]bool{}
	// SPEC: In a closed network, a node counts as lost as soon as its connection has ended.
	for _, h := range c.holders {
		_, isMember := c.charter.MemberByNode(h.Node)
		if h.Shards > 0 && c.isGone(h.Node) {
			noteDown(h.Node, false)
		}
		switch {
		case h.Shards == 0 && !isMember: // the vault no longer needs it
		case h.State == ledger.HolderDraining:
			f.Now.Leaving = append(f.Now.Leaving, h.Node)
			if isMember || c.now.Sub(h.Since) >= c.grace { // a drain without a seat may end by itself
				f.Lasting.Leaving = append(f.Lasting.Leaving, h.Node)
			}
		case h.State == ledger.HolderFailed:
			noteDown(h.Node, c.now.Sub(h.FailedSince) >= c.grace)
		case h.State != ledger.HolderOK && !isBack(h):
			noteDown(h.Node, h.Down+h.Excused >= c.grace)
		default:
			audited[h.Node] = h.Shards > 0 && c.now.Sub(h.Asked) < c.grace // an empty disk passes an audit of nothing
			continue
		}
		audited[h.Node] = h.Shards > 0
	}
	hasSettled := c.now.Sub(c.started) >= min(c.grace, aloneFor) // the network may come up after the node
	for _, h := range c.unreached() {
		noteDown(h.Node, hasSettled && c.sinceAudit(h)+h.Down+h.Excused >= c.grace)
	}
	vault := c.charter.ID()
	for _, m := range c.charter.Members {
		voter := members.Voter{Vault: vault, Vote: m.Vote}
		isSilent := c.isSilent(voter)
		since := c.silences.since(voter, isSilent, c.now)
		if isSilent && !audited[m.Node] {
			noteDown(m.Node, c.now.Sub(since) >= c.grace)
		}
		hasNoAnswer := isSilent && !c.isConnected(m.Node) // whatever an earlier audit has found
		if hasNoAnswer || c.isGone(m.Node) {
			noteDown(m.Node, false)
		}
	}
	return f
}

// unreached returns all other holders if this node has reached none of them for two rounds of audits. The auditor
// records nothing then, since it may be cut off itself. But this node may also be the last one.
func (c contacts) unreached() []audit.Holder {
	others := slices.DeleteFunc(slices.Clone(c.holders), func(h audit.Holder) bool { return h.Shards == 0 || h.Node == c.self })
	isReached := func(h audit.Holder) bool { return c.sinceAudit(h) < 2*c.auditEvery || c.isConnected(h.Node) }
	if slices.ContainsFunc(others, isReached) {
		return nil
	}
	return others
}

// sinceAudit is the age of a holder's last recorded audit. Without one, it counts from the first attempt.
func (c contacts) sinceAudit(h audit.Holder) time.Duration {
	return c.now.Sub(cmp.Or(h.Asked, h.Since))
}

// isBack reports whether a holder serves although the absence that it has announced is not over.
func isBack(h audit.Holder) bool { return h.State == ledger.HolderAway && h.Down+h.Excused == 0 }

// silences remembers since when members have not answered. The zero value is empty.
type silences struct {
	mu    sync.Mutex
	begun map[members.Voter]time.Time
}

// since notes whether a member is silent now, and returns when that was first noted.
func (s *silences) since(member members.Voter, isSilent bool, now time.Time) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !isSilent {
		delete(s.begun, member)
		return now
	}
	if s.begun == nil {
		s.begun = map[members.Voter]time.Time{}
	}
	if s.begun[member].IsZero() {
		s.begun[member] = now
	}
	return s.begun[member]
}
