package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/admission"
	"holdfast/node/peers"
	"holdfast/p2p"
	"holdfast/p2p/followrpc"
	"holdfast/p2p/network"
	"holdfast/p2p/networkrpc"
)

// This file holds how a node finds the servers of other operators, and who has admitted them.

// admissionWait is how long a node may take to say whom its operator has admitted.
const admissionWait = 5 * time.Second

// findServer returns the server that a person means.
func (n *Node) findServer(ctx context.Context, ref, fingerprint string) (Found, error) {
	ctx, cancel := context.WithTimeout(ctx, roundWait)
	defer cancel()
	key, listed, err := n.resolve(ctx, ref)
	if err != nil {
		return Found{}, err
	}
	if own := n.keys.Cert; key == own.Operator || key == own.Node {
		return Found{}, admission.ErrOwn
	}
	servers := n.serversOf(ctx, key, listed)
	s, err := n.chooseServer(ctx, servers, fingerprint)
	if err != nil {
		return Found{}, fmt.Errorf("%q: %w", ref, err)
	}
	another, err := n.hadAnother(ctx, s)
	_, isAdmitted := n.admissions().Admits(s)
	_, isCurrent := n.currentAdmissions(ctx).Admits(s)
	return Found{Server: s, HadAnother: another, Outdated: isAdmitted && !isCurrent}, err
}

// chooseServer returns the one of an operator's servers that has a fingerprint, or without that the one that waits for
// admission. If none has the fingerprint, it returns any, and the command says what is wrong.
func (n *Node) chooseServer(ctx context.Context, servers []ledger.Server, fingerprint string) (ledger.Server, error) {
	if len(servers) == 0 {
		return ledger.Server{}, admission.ErrNoServer
	}
	if len(servers) == 1 || fingerprint != "" {
		i := slices.IndexFunc(servers, func(s ledger.Server) bool { return admission.SameFingerprint(s.Fingerprint(), fingerprint) })
		return servers[max(i, 0)], nil
	}
	w, _ := n.viewAdmissions(ctx).Of(servers[0].Operator)
	i := slices.IndexFunc(servers, w.Server.Same)
	if i < 0 {
		return ledger.Server{}, admission.ErrSeveral
	}
	return servers[i], nil
}

// resolve returns the key of an operator or a node, and the operator's nodes in the list of a closed network.
func (n *Node) resolve(ctx context.Context, ref string) (key ident.PublicKey, nodes []ident.PublicKey, err error) {
	key, notKey := ident.ParsePublicKey(ref)
	if n.keeper == nil {
		if notKey != nil {
			return key, nil, fmt.Errorf("%q: %w: an open network has no names; give the operator's key", ref, network.ErrStranger)
		}
		return key, nil, nil
	}
	if n.keeper.List() == nil {
		return key, nil, networkrpc.ErrNoList
	}
	p, err := n.keeper.List().Find(ref)
	if err != nil && notKey != nil {
		_ = n.keeper.Sync(ctx) // it may have joined a moment ago; a round that fails leaves the list as it is
		p, err = n.keeper.List().Find(ref)
	}
	switch {
	case err != nil && notKey == nil: // a node's
		return key, nil, nil
	case err != nil:
		return key, nil, err
	case p.State == network.Removed:
		return key, nil, fmt.Errorf("%s: %w", p.Label, network.ErrRemoved)
	case !p.Operator:
		return key, nil, errkind.New(errkind.Invalid, p.Label+" is a merchant, and needs no admission")
	}
	return p.Key, p.Nodes, nil
}

// serversOf returns the servers that answer now, of an operator or with a node key.
func (n *Node) serversOf(ctx context.Context, key ident.PublicKey, nodes []ident.PublicKey) (servers []ledger.Server) {
	if len(nodes) == 0 {
		nodes = n.lookUp(ctx, key)
	}
	for _, s := range fan.Map(nodes, fan.All, func(node ident.PublicKey) ledger.Server { return n.greetServer(ctx, node) }) {
		if s.Operator == key || s.Node == key {
			servers = append(servers, s)
		}
	}
	return servers
}

// lookUp returns the nodes of an operator, or else the key itself, which may be a node's.
func (n *Node) lookUp(ctx context.Context, key ident.PublicKey) (nodes []ident.PublicKey) {
	isNode := slices.ContainsFunc(n.host.Known(), func(other p2p.Node) bool { return other.Certificate.Node == key })
	if !isNode {
		limited, cancel := context.WithTimeout(ctx, roundWait/2)
		defer cancel()
		found, _ := n.host.NodesOf(limited, p2p.Search{Operators: map[ident.PublicKey][]ident.PublicKey{key: nil}}) // what was found counts
		for _, other := range found {
			nodes = append(nodes, other.Certificate.Node)
		}
	}
	if len(nodes) == 0 {
		return []ident.PublicKey{key}
	}
	return nodes
}

// greetServer returns a node's server as it is now; zero if it does not answer.
func (n *Node) greetServer(ctx context.Context, node ident.PublicKey) ledger.Server {
	ctx, cancel := context.WithTimeout(ctx, admissionWait)
	defer cancel()
	other, err := n.host.Greet(ctx, node)
	if err != nil {
		return ledger.Server{}
	}
	return other.Certificate.Server()
}

// hadAnother reports whether the book, the list or a charter knows another server under a server's name or operator.
func (n *Node) hadAnother(ctx context.Context, s ledger.Server) (bool, error) {
	book, err := admission.Read(n.dir)
	if err != nil {
		return false, err
	}
	known := book.Servers()
	if n.keeper != nil {
		known = append(known, n.keeper.List().Servers()...)
	}
	differs := func(o ledger.Server) bool {
		related := o.Operator == s.Operator || strings.EqualFold(o.Name, s.Name)
		if o.Certified.IsZero() { // a charter before version 3 names only the node
			o.Certified = s.Certified
		}
		return related && !o.Same(s) && !admission.IsStandIn(o)
	}
	had := slices.ContainsFunc(known, differs)
	err = n.eachChain(ctx, func(chain ledger.Chain) {
		for _, ch := range chain.Since(chain.ID()) {
			had = had || slices.ContainsFunc(ch.Servers(), differs)
		}
	})
	return had, err
}

// viewAdmissions asks the other nodes whom their operators have admitted.
func (n *Node) viewAdmissions(ctx context.Context) admission.Overview {
	ctx, cancel := context.WithTimeout(ctx, roundWait)
	defer cancel()
	cert, _ := n.policy.SignedCertificate() // its zone may have changed since the start
	own := admission.Report{Server: cert.Server(), Leaves: n.leaving(), Admissions: n.toldAdmissions(ctx, true), Due: n.successions.Due(ident.CID{})}
	reports := append(admission.Ask(ctx, n.host, n.nodesToAsk(own), admissionWait), own)
	var newcomers []ledger.Server
	for _, r := range reports {
		if n.isCurrentOperator(r.Server.Operator) {
			newcomers = append(newcomers, r.Server)
		}
	}
	overview := admission.Summarize(reports, newcomers)
	if n.keeper == nil || n.keeper.List() == nil {
		return overview
	}
	return overview.InList(n.keeper.List())
}

// nodesToAsk returns the other nodes of the list, the book and this node's vaults. An open network has no list, so
// a newcomer there asks those that it knows.
func (n *Node) nodesToAsk(own admission.Report) (nodes []ident.PublicKey) {
	servers := own.Admitted
	for _, c := range own.Circles {
		servers = slices.Concat(servers, c.Endorsers, c.Candidates)
	}
	for _, s := range servers {
		nodes = append(nodes, s.Node)
	}
	if n.keeper != nil && n.keeper.List() != nil {
		nodes = append(nodes, n.keeper.List().Nodes()...)
	} else {
		known := n.host.Known()
		for _, other := range known[:min(len(known), peers.SampleSize)] {
			nodes = append(nodes, other.Certificate.Node)
		}
	}
	slices.SortFunc(nodes, ident.PublicKey.Compare)
	return slices.DeleteFunc(slices.Compact(nodes), func(node ident.PublicKey) bool { return node == own.Server.Node })
}

func (n *Node) isCurrentOperator(operator ident.PublicKey) bool {
	if n.keeper == nil || n.keeper.List() == nil {
		return false
	}
	p, _ := n.keeper.List().Participant(operator)
	return p.Votes()
}

func (n *Node) removedOperators() (keys []ident.PublicKey) {
	if n.keeper == nil || n.keeper.List() == nil {
		return nil
	}
	for _, p := range n.keeper.List().Participants() {
		if p.Operator && p.State == network.Removed {
			keys = append(keys, p.Key)
		}
	}
	return keys
}

// toldAdmissions returns the operator's decisions. With circles they are for people: it adds the vaults in which this
// node votes, and leaves out the admissions that have to be typed again.
func (n *Node) toldAdmissions(ctx context.Context, circles bool) followrpc.Admissions {
	if !circles {
		return n.admissions().Told()
	}
	told := n.currentAdmissions(ctx).Told()
	all := admission.Circles{Removed: n.removedOperators(), Now: n.now()}
	_ = n.eachChain(ctx, all.Add) // a volume that is away knows of no vault
	told.Circles = all.Largest()
	return told
}

// currentAdmissions returns the book without the admissions that are outdated in some vault.
func (n *Node) currentAdmissions(ctx context.Context) admission.Book {
	book := n.admissions()
	_ = n.eachChain(ctx, func(chain ledger.Chain) { book = book.Current(chain) }) // a volume that is away knows of no vault
	return book
}

// noteRemoval records the operator's own vote as an expulsion. Votes that the node adds by itself are none.
func (n *Node) noteRemoval(target ident.PublicKey, remove bool) error {
	if p, _ := n.keeper.List().Participant(target); !p.Operator {
		return nil
	}
	if remove {
		return admission.Expel(n.dir, target, n.now())
	}
	return admission.CancelExpulsion(n.dir, target)
}

// admissions returns the operator's decisions as they are on disk now.
func (n *Node) admissions() admission.Book {
	if n.admitted.Reload() {
		n.successions.NoteSettings()
	}
	return n.admitted.Get()
}
