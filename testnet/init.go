package testnet

import (
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
)

// bootstrapNodes is how many others each node is told of.
const bootstrapNodes = 3

// initNodes makes the operators' keys and the nodes' folders. Node i belongs to
// operator i modulo their number. The nodes' keys come first, so that every node can
// be told of others.
func (n *Network) initNodes(c Config) error {
	for i := range c.Operators {
		name := operatorName(i)
		if _, err := identity.GenerateKeyFile(n.OperatorKey(name), identity.OperatorKey, name); err != nil {
			return err
		}
	}
	ports, err := n.FreePorts(c.Nodes + len(c.Apart))
	if err != nil {
		return err
	}
	for i, port := range ports[:c.Nodes] {
		operator := i % c.Operators
		d := nodeDesc{Name: nodeName(i), Operator: operatorName(operator), Zone: fmt.Sprintf("zone-%d", operator%c.Zones+1)}
		if d.Addr, err = n.makeKey(d, port); err != nil {
			return err
		}
		if c.Front != nil {
			if port, err = c.Front(port); err != nil {
				return err
			}
			d.Front = listenAddr(port)
		}
		n.desc.Nodes = append(n.desc.Nodes, d)
	}
	var g errgroup.Group
	for _, d := range n.desc.Nodes {
		config := c.nodeConfig(d.Name)
		if i := slices.Index(c.Apart, d.Name); i >= 0 { // its port has to be known before it starts
			config.Admin = fmt.Sprintf("127.0.0.1:%d", ports[c.Nodes+i])
		}
		g.Go(func() error { return n.initNode(d, config, c.clock(d.Name)) })
	}
	if err := g.Wait(); err != nil || !c.Closed {
		return err
	}
	return n.admit(n.desc.Nodes...)
}

func nodeName(i int) string     { return fmt.Sprintf("node-%d", i+1) }
func operatorName(i int) string { return fmt.Sprintf("op-%d", i+1) }

func listenAddr(port int) string { return fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", port) }

// nodeConfig is what a node of this network is told, but for what depends on the
// other nodes.
func (c *Config) nodeConfig(name string) nodeconfig.Config {
	out := nodeconfig.Config{Capacity: c.Capacity, Admin: nodeconfig.DefaultAdmin}
	if c.Node != nil {
		c.Node(name, &out)
	}
	out.Network = c.Network
	return out
}

// makeKey makes the key of a node that will listen on a port, and returns its address.
func (n *Network) makeKey(d nodeDesc, port int) (addr string, err error) {
	key, err := identity.GenerateKeyFile(filepath.Join(n.NodeDir(d.Name), identity.NodeKeyName), identity.NodeKey, d.Operator)
	if err != nil {
		return "", err
	}
	return p2p.JoinAddr(listenAddr(port), key.Public()), nil
}

// initNode makes the folder of a node that has its key, with a certificate of its
// operator. It is told of the first others.
func (n *Network) initNode(d nodeDesc, c nodeconfig.Config, now func() time.Time) error {
	c.Zone, c.Listen, c.Bootstrap = d.Zone, []string{d.listen()}, nil
	if d.Front != "" {
		c.Announce = []string{d.Front}
	}
	for _, other := range n.nodes() {
		if other.Name != d.Name && len(c.Bootstrap) < bootstrapNodes {
			c.Bootstrap = append(c.Bootstrap, other.public())
		}
	}
	key, operator, err := identity.ReadKeyFile(n.OperatorKey(d.Operator), identity.OperatorKey)
	if err != nil {
		return err
	}
	_, err = identity.Init(identity.InitConfig{Dir: n.NodeDir(d.Name), Operator: key, OperatorName: operator, Now: now, Config: c})
	return err
}
