package node

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/node/peers"
	"holdfast/node/wayin"
	"holdfast/p2p"
)

// earlierContacts returns the addresses of the file of contacts, unless the address book has other nodes.
func (n *Node) earlierContacts() []string {
	if n.hadContacts = len(n.addresses.Read(n.config.Network, []ident.PublicKey{n.keys.Cert.Node})) > 1; n.hadContacts {
		return nil
	}
	contacts, err := peers.ReadContacts(n.dir)
	if err != nil {
		n.log.Warn("cannot load the saved addresses of other nodes", "error", err)
	}
	n.hadContacts = len(contacts.All) > 0
	return contacts.All
}

// advertise tells others the addresses that node.toml has now. They change without a restart, which would cut
// off the nodes behind this one.
func (n *Node) advertise(context.Context) error {
	n.volumes.WhileUnchanged(func() { n.written.Reload() })
	c := n.written.Get()
	return n.host.Advertise(c.Announce, c.HostName)
}

// What the operator of the only open node is told.
const (
	textSoleEntrance = "this is the only node with an open port; if its address changes, the others cannot find it"
)

func hintSoleEntrance() remedy.Remedy {
	return remedy.Stepf("give it a host name that follows its address, as from dynamic DNS: %v", remedy.Command{"node", "hostname", "NAME", "--dir", "DIR"})
}

// isSoleEntrance reports whether all other nodes are reached through this one, which has no host name.
func (n *Node) isSoleEntrance() bool {
	if r, _ := n.wayIn.Report(); r.State() != wayin.Open {
		return false
	}
	_, sole := p2p.SoleEntrance(append(n.host.Known(), p2p.Node{Certificate: n.keys.Cert, Addrs: peers.BareAddrs(n.host.Addrs())}))
	return sole
}

func ofEntrance(s Status) []Alert {
	if !s.Reach.SoleEntrance {
		return nil
	}
	next := remedy.Stepf("%v prevents that", remedy.Command{"node", "hostname", "NAME"})
	return []Alert{{Severity: Info, Category: "network", about: "entrance", Text: textSoleEntrance, Remedy: next}}
}
