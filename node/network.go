package node

import (
	"context"
	"errors"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/node/backupwatch"
	"holdfast/node/members"
	"holdfast/node/participants"
	"holdfast/node/volume"
	"holdfast/p2p/network"
	"holdfast/p2p/networkrpc"
)

// namedEvery is how often a closed node looks which operators its charters name.
const namedEvery = 2 * time.Minute

// openNetwork reads the list of participants, if the node belongs to a closed network.
func (n *Node) openNetwork() {
	if !participants.Closed(n.dir) {
		return
	}
	n.keeper = participants.Open(participants.Config{Dir: n.dir, Speaker: n.speaker(), About: n.about, Backups: n.judgedBackups, Changes: &n.changes, Now: n.now, Log: n.log})
	n.policy.Follow(n.keeper)
	n.backups = backupwatch.Open(n.dir)
}

// serveNetwork answers the closed network's protocol.
func (n *Node) serveNetwork() {
	if n.keeper != nil {
		n.keeper.Serve(n.host)
	}
}

// runNetwork starts what a node of a closed network does besides.
func (n *Node) runNetwork(g *bg.Group) {
	if n.keeper == nil {
		return
	}
	g.Go("exchange the list of participants", n.keeper.Run)
	publish := func(context.Context) error { return n.keeper.SetLeaving(n.leaving()) }
	n.runLoop(g, "publish a departure", watchEvery, publish, bg.AtOnce(), bg.RestsWhile(&n.changes, func() bool { return true }))
	n.runLoop(g, "note the operators of charters", namedEvery, n.noteNamed, bg.AtOnce())
	n.runLoop(g, "label the vaults' usage", namedEvery, n.labelUsage, bg.AtOnce())
}

// ofParticipants says that the list of participants is lost, cannot be saved, or has removed this operator.
func (n *Node) ofParticipants() []Alert {
	if n.keeper == nil {
		return nil
	}
	alert := Alert{Severity: Warning, Category: "roster", about: participants.Folder}
	l, err := n.keeper.List(), n.keeper.Err()
	switch {
	case l == nil:
		alert.Severity, alert.Text = Critical, "the list of participants is damaged, so the node takes no new backups"
		alert.Remedy = remedy.Stepf("the node fetches the list as soon as it reaches another node of the network")
	case err != nil:
		alert.Text, alert.Remedy = "the list of participants cannot be saved, so the node admits no participant and no new vault", remedy.Stepf("free some space on the disk of the node's folder")
		alert.Detail = err.Error()
	case errors.Is(l.CheckCurrent(n.speaker()), network.ErrRemoved):
		alert.Text, alert.Remedy = "the other operators have removed this one from the network", remedy.Stepf("keep the node running until it is empty: %v", remedy.Command{"node", "drain"})
	default:
		return nil
	}
	return []Alert{alert}
}

// listOfParticipants returns nil in an open network, and while the list is lost.
func (n *Node) listOfParticipants() *network.List {
	if n.keeper == nil {
		return nil
	}
	return n.keeper.List()
}

func (n *Node) speaker() network.Speaker {
	return network.Speaker{Operator: n.keys.Cert.Operator, Node: n.keys.Node}
}

func (n *Node) leaving() bool { return !n.policy.Intent().Draining.IsZero() }

func (n *Node) about(ctx context.Context) networkrpc.About {
	reach, _ := n.wayIn.Report()
	a := networkrpc.About{Version: Version(), Offered: n.volumes.Total(), Reach: string(reach.State()), Through: reach.Through(), Leaving: n.leaving()}
	_ = n.volume.Use(ctx, func(p *volume.Stores) error { // a volume that is away holds nothing
		for _, u := range p.Book.VaultUsage() {
			a.Used += u.Bytes
		}
		return nil
	})
	a.Vaults, a.Shut = n.countShut(ctx)
	for node, until := range n.absences(ctx) {
		if len(a.Absent) < networkrpc.MaxAbsent {
			a.Absent = append(a.Absent, networkrpc.Absence{Node: node, Until: ledger.Millis(until)})
		}
	}
	return a
}

// noteNamed lets the nodes of every vault here connect, whatever the list says. While the volume is
// away the last result stays.
func (n *Node) noteNamed(ctx context.Context) error {
	if n.volume.Paused() != nil {
		return nil
	}
	return n.volume.Use(ctx, func(p *volume.Stores) error {
		named := map[ident.PublicKey]bool{}
		vaults := p.Book.VaultUsage()
		for _, vault := range p.Member.All() {
			if chain, err := p.Member.Chain(vault); err == nil {
				noteOperators(named, chain)
			}
		}
		for vault := range vaults {
			if chain, _, err := members.StoredChain(p, vault); err == nil {
				noteOperators(named, chain)
			}
		}
		n.policy.NoteNamed(named)
		return nil
	})
}

func noteOperators(named map[ident.PublicKey]bool, chain ledger.Chain) {
	for _, charter := range chain.Since(chain.ID()) {
		for _, m := range charter.Members {
			named[m.Operator] = true
		}
		for _, operator := range charter.Admitted {
			named[operator] = true
		}
	}
}
