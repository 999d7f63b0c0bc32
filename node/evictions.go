package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/evict"
	"holdfast/node/mailer"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/notice/eviction"
)

// noteWritesEvery is how soon a backup that this node sees cancels its notice.
const noteWritesEvery = time.Second

// evictions are this node's own, and those that it has heard of as a member.
type evictions struct {
	own    *evict.Evictor
	heard  *evict.Heard
	follow *bg.Loop
	sweep  *bg.Loop
}

func (n *Node) assembleEvictions() {
	own := evict.Open(evict.Config{
		Dir: n.dir, Self: n.keys.Cert.Node, Volume: n.volume, Charters: n.charters, Budget: n.config.DeletionBudget,
		At:    func(node ident.PublicKey) evict.Member { return n.client.Member(node, ident.Signed{}) },
		Doubt: n.doubtBeforeAct, Now: n.now, Running: func() time.Duration { return n.now().Sub(n.started) }, Log: n.log,
	})
	n.policy.Evictions = func(vault ident.CID) eviction.Notice { return own.Of(vault).Notice() }
	n.evictions = evictions{
		own: own, heard: evict.OpenHeard(n.dir),
		follow: bg.NewLoop("follow evictions", evict.Every, own.Follow, bg.First(time.Minute), bg.Log(n.log)),
		sweep:  bg.NewLoop("remove evicted shards", evict.Every, own.Sweep, bg.AtOnce(), bg.Log(n.log)),
	}
}

func (n *Node) runEvictions(g *bg.Group) {
	e := n.evictions
	g.Go("follow evictions", e.follow.Run)
	g.Go("remove evicted shards", e.sweep.Run)
	hasNone := func() bool { return len(e.own.All()) == 0 && len(e.heard.All()) == 0 }
	n.runLoop(g, "note notices", noteWritesEvery, func(ctx context.Context) error {
		cancelled, err := e.own.NoteWrites(ctx)
		if cancelled {
			e.follow.Trigger()
		}
		return errors.Join(err, e.heard.Save(n.now()))
	}, bg.RestsWhile(&n.changes, hasNone))
}

// evictionReports returns the notices that stand for a vault, with this node's own.
func (n *Node) evictionReports(vault ident.CID) []evict.Report {
	all, self := n.evictions.heard.Of(vault), n.keys.Cert
	if own := n.policy.Eviction(vault); own.Given() {
		all = append(all, evict.Report{Vault: vault, Node: self.Node, Operator: self.Operator, Name: self.Name, Notice: own})
	}
	return all
}

// evicting returns the nodes that have given notice for a vault, or have evicted it.
func (n *Node) evicting(vault ident.CID) (nodes []ident.PublicKey) {
	for _, r := range n.evictionReports(vault) {
		nodes = append(nodes, r.Node)
	}
	return nodes
}

func (n *Node) evictionsForMail(vault ident.CID) (all []mailer.Eviction) {
	for _, r := range n.evictionReports(vault) {
		all = append(all, mailer.Eviction{Operator: r.Operator, Name: r.Name, Notice: r.Notice})
	}
	return all
}

// evictionServer implements ledgerrpc.Evictions.
type evictionServer struct{ *Node }

// Eviction implements ledgerrpc.Evictions.
func (s evictionServer) Eviction(_ context.Context, vault ident.CID) (eviction.Answer, error) {
	a := eviction.Answer{Own: s.policy.Eviction(vault)}
	for _, r := range s.evictions.heard.Of(vault) {
		a.Heard = append(a.Heard, eviction.Heard{Node: r.Node, Operator: r.Operator, Notice: r.Notice})
	}
	return a, nil
}

// Evicting implements ledgerrpc.Evictions.
//
// SPEC: A member takes `evicting` only from the nodes of operators that the charter admits, and only as the
// asking node's word about itself.
func (s evictionServer) Evicting(ctx context.Context, vault ident.CID, notice eviction.Notice) error {
	var charter ledger.Charter
	err := s.volume.Use(ctx, func(p *volume.Stores) (err error) {
		charter, err = p.Member.Charter(vault)
		return err
	})
	if err != nil {
		return fmt.Errorf("%w (%w)", ledgerrpc.ErrUnknownVault, err)
	}
	r := evict.Report{Vault: vault, Node: ledgerrpc.Asker(ctx), Notice: notice, Heard: s.now().UTC()}
	if m, isMember := charter.MemberByNode(r.Node); isMember {
		r.Operator = m.Operator
	} else {
		r.Operator = s.operatorOf(ctx, r.Node)
	}
	if r.Operator.IsZero() || !charter.Admits(r.Operator) {
		return fmt.Errorf("%w: not a node of this vault", ledger.ErrForbidden)
	}
	r.Name = r.Operator.Short()
	if m, hasSeat := charter.Member(r.Operator); hasSeat {
		r.Name = m.Name
	}
	s.evictions.heard.Note(r)
	s.changes.Report()
	return nil
}
