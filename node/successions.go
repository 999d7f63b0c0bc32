package node

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/ledgerserver"
	"holdfast/node/members"
	"holdfast/node/succession"
	"holdfast/p2p"
	"holdfast/p2p/followrpc"
	"holdfast/p2p/rpc"
)

// assembleSuccessions makes what admits newcomers to vaults that follow their operators, and replaces absent members.
func (n *Node) assembleSuccessions(l *ledgerserver.Server, summaries *members.Summaries) {
	net := rpc.Over[p2p.Stream](n.host)
	n.successions = succession.New(succession.Config{
		Dir: n.dir, Self: n.keys.Cert.Server(), Volume: n.volume, Nodes: followrpc.Client{Opener: net}, Directory: directory{n},
		Puller: n.puller, Summaries: summaries, Lost: &n.lostVotes, Book: n.admissions, Leaving: n.leaving,
		Changes: &n.changes, Now: n.now, Log: n.log,
		At: func(node ident.PublicKey) succession.Peer {
			if node == n.keys.Cert.Node {
				return l
			}
			return n.client.Member(node, ident.Signed{})
		},
		Willing: func(vault ident.CID) error {
			_, err := n.policy.Quota(vault)
			return err
		},
	})
	l.Steps = n.successions
}

// Certificate implements succession.Directory.
func (n directory) Certificate(ctx context.Context, s ledger.Server) (ident.Signed, error) {
	if own, signed := n.policy.SignedCertificate(); own.Server().Same(s) {
		return signed, nil
	}
	fits := func(other p2p.Node) bool {
		return other.Certificate.Server().Same(s) && other.Certificate.ValidAt(n.now()) == nil
	}
	other, err := n.host.Node(ctx, s.Node)
	if err != nil || !fits(other) { // what is known may be from before a rebuild or a renewal
		other, err = n.host.Greet(ctx, s.Node)
	}
	if err == nil && !fits(other) {
		err = fmt.Errorf("the node of %s shows the certificate of another server, or one that has expired", s.Name)
	}
	return other.Signed, err
}

// Spaces implements succession.Directory.
func (n directory) Spaces() map[ident.PublicKey]int64 {
	spaces := map[ident.PublicKey]int64{}
	for _, other := range n.host.Known() {
		spaces[other.Certificate.Node] = other.Space
	}
	return spaces
}

// followServer implements followrpc.Backend.
type followServer struct {
	*succession.Manager
	node *Node
}

// Admissions implements followrpc.Backend.
func (s followServer) Admissions(ctx context.Context, circles bool) followrpc.Admissions {
	return s.node.toldAdmissions(ctx, circles)
}

// watchSettings returns a function that tells the successions when the admissions have changed, or a drain has begun.
func (n *Node) watchSettings() func() {
	wasLeaving := n.leaving()
	return func() {
		n.admissions()
		isLeaving := n.leaving()
		if isLeaving && !wasLeaving {
			n.successions.NoteSettings()
		}
		wasLeaving = isLeaving
	}
}
