package testnet

import (
	"path/filepath"
	"time"

	"holdfast/internal/ident"
	"holdfast/node/identity"
	"holdfast/node/participants"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
)

// Home is a HOLDFAST_HOME that holds the pass of a node's operator, if the network is closed.
func (n *Network) Home(name string) string { return filepath.Join(n.dir, "homes", name) }

// admit has the first node admit nodes that do not run yet, and gives them the list. If it is among
// them, it founds the network.
func (n *Network) admit(nodes ...nodeDesc) error {
	founderDir := n.NodeDir(nodeName(0))
	founder, err := identity.ReadKeys(founderDir)
	if err != nil {
		return err
	}
	l, _ := participants.Read(founderDir) // nil before the founding
	passes, operators := make([]*pass.Pending, len(nodes)), make([]ident.PublicKey, len(nodes))
	for i, d := range nodes {
		keys, err := identity.ReadKeys(n.NodeDir(d.Name))
		if err != nil {
			return err
		}
		if passes[i], err = pass.Begin(n.Home(d.Name), keys.Signed.CID()); err != nil {
			return err
		}
		if l, err = admitted(l, founder, keys, passes[i].Key().Public(), n.clock(d.Name)()); err != nil {
			return err
		}
		operators[i] = keys.Cert.Operator
	}
	addrs := n.Bootstrap()
	for i, d := range nodes {
		if err := participants.Install(n.NodeDir(d.Name), l); err != nil {
			return err
		}
		if _, err := passes[i].Finish(l, operators[i], addrs); err != nil {
			return err
		}
	}
	return nil
}

func admitted(l *network.List, founder, keys identity.Keyring, pass ident.PublicKey, now time.Time) (*network.List, error) {
	if l == nil {
		return network.Found(keys.Node, keys.Signed, pass, now)
	}
	request, err := network.SignOperatorRequest(l.ID(), keys.Node, keys.Signed, pass)
	if err != nil {
		return nil, err
	}
	return l.Admit(network.Speaker{Operator: founder.Cert.Operator, Node: founder.Node}, request, 0, now)
}
