package node

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/p2p"
)

// cause is why this node and another do not get together, with the remedy.
type cause struct {
	text string
	hint remedy.Remedy
}

const (

	// mostBootstrap limits the bootstrap addresses that doctor tries.
	mostBootstrap = 8
)

func hintBootstrap() remedy.Remedy {
	return remedy.Stepf("ask that node's operator for the line of %v, and paste it into %v", remedy.Command{"node", "address"}, remedy.Command{"network", "mend", "--dir", "DIR"})
}

// examinePeers says why no node answers, or why most refuse this one.
func (n *Node) examinePeers(ctx context.Context, answering int) []Finding {
	refusals, refusal := n.host.Refusals()
	addrs := n.othersBootstrap()
	switch {
	case refusals > answering:
		why := causeOfRefusal(refusal)
		return []Finding{bad(checkPeers, why.hint, "%d of %d other nodes refuse this one: %s (%s)", refusals, refusals+answering, why.text, refusal)}
	case answering > 0:
		return []Finding{good(checkPeers, "%d other nodes answer", answering)}
	case len(addrs) > 0:
		return fan.Map(addrs[:min(len(addrs), mostBootstrap)], mostBootstrap, func(addr string) Finding { return n.examineBootstrap(ctx, addr) })
	case n.expectsOthers(n.look(ctx)):
		return []Finding{dubious(checkPeers, hintCutOff(), "none of the nodes that this one has met answers now")}
	}
	return []Finding{skipped(checkPeers, "this is the network's first node, and the only one; other nodes join through its address")}
}

// examineBootstrap first visits an address as a client, which any node of any network answers.
func (n *Node) examineBootstrap(ctx context.Context, addr string) Finding {
	bare, _, _ := strings.Cut(addr, "/p2p/")
	there, network, err := visit(ctx, addr)
	if err == nil && network != n.config.Network {
		return bad(checkPeers, remedy.Stepf("use the address of a node of this network, or set this node up again with that name"),
			"the node at %s belongs to network %q, and this one to %q", bare, network, n.config.Network)
	}
	if err == nil {
		_, err = n.host.Greet(ctx, there)
	}
	if err == nil {
		return good(checkPeers, "the node at %s has just begun to answer", bare)
	}
	why := causeOfFailure(err)
	return bad(checkPeers, why.hint, "cannot join through %s: %s", bare, why.text)
}

// visit returns the node at a bootstrap address, and its network.
func visit(ctx context.Context, addr string) (node ident.PublicKey, network string, err error) {
	key, err := ident.GenerateKey(rand.Reader)
	if err != nil {
		return node, "", err
	}
	client, err := p2p.New(ctx, p2p.Config{Key: key, Bootstrap: []string{addr}})
	if err != nil {
		return node, "", err
	}
	defer client.Close()
	if err := client.Start(ctx); err != nil {
		return node, "", err
	}
	for _, one := range client.Known() {
		if strings.HasSuffix(addr, p2p.PeerID(one.Certificate.Node)) {
			return one.Certificate.Node, client.Network(), nil
		}
	}
	return node, "", p2p.ErrUnreachable
}

// causeOfFailure sorts the error of a greeting. That of a dial is only text.
func causeOfFailure(err error) cause {
	switch text := err.Error(); {
	case errors.Is(err, p2p.ErrRefused):
		why := causeOfRefusal(text)
		return cause{"it refuses this node: " + why.text, why.hint}
	case errors.Is(err, p2p.ErrAdmission):
		return cause{"this node does not admit its operator", remedy.Stepf("add that operator to this node's roster, or use another node's address")}
	case errors.Is(err, p2p.ErrCertificate), errors.Is(err, p2p.ErrTwoOperators):
		return cause{"its certificate is not valid", remedy.Stepf("check this machine's clock, and ask that node's operator to renew it")}
	case strings.Contains(text, "peer id mismatch"):
		return cause{"another node answers there than the one named after /p2p/", hintBootstrap()}
	case strings.Contains(text, "refused"):
		return cause{"nothing listens on that port", remedy.Stepf("start that node; if it runs, %v", hintBootstrap())}
	case strings.Contains(text, "negotiate"):
		return cause{"the program on that port does not answer as a holdfast node", hintBootstrap()}
	case strings.Contains(text, "no good addresses"), strings.Contains(text, "no addresses"):
		return cause{"the name does not resolve to a usable address", remedy.Stepf("check this machine's DNS, or %v", hintBootstrap())}
	case strings.Contains(text, "network is unreachable"):
		return cause{"this machine has no route to that address", remedy.Stepf("check this machine's network connection, or %v", hintBootstrap())}
	case errors.Is(err, p2p.ErrUnreachable):
		return cause{"there is no answer", remedy.Stepf("check that the machine is on, and that its firewall and router pass the port; or %v", hintBootstrap())}
	}
	return cause{fmt.Sprintf("%.200s", err.Error()), hintBootstrap()}
}

// causeOfRefusal sorts another node's refusal, which arrives as text, and repeats none of its words.
func causeOfRefusal(said string) cause {
	switch {
	case strings.Contains(said, p2p.ErrAdmission.Error()):
		return cause{"its operator is not admitted", remedy.Stepf("ask the other operators to admit this one, on the roster if the network has one")}
	case strings.Contains(said, p2p.ErrNetwork.Error()):
		return cause{"it belongs to another network", remedy.Stepf("compare `network` and `bootstrap` in node.toml with those of the other nodes")}
	case strings.Contains(said, p2p.ErrTwoOperators.Error()):
		return cause{"it was certified by another operator before", remedy.Stepf("certify the node with its first operator's key: %v",
			remedy.Command{"operator", "certify", "--key", "FILE", "--dir", "DIR"})}
	case strings.Contains(said, p2p.ErrCertificate.Error()):
		return cause{"its certificate is not accepted", remedy.Stepf("check this machine's clock, then renew the certificate: %v",
			remedy.Command{"operator", "certify", "--key", "FILE", "--dir", "DIR"})}
	}
	return cause{"the reason is not known to this version", remedy.Stepf("compare the nodes' versions")}
}
