package nodecmd

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
)

// nodeFlags are what a new node is told, with the operator's key at hand or without.
type nodeFlags struct {
	dir, capacity string
	router        string
	relay         func() *bool // returns nil unless the flag was given
	config        nodeconfig.Config
}

func (n *nodeFlags) add(c *cobra.Command) {
	f := c.Flags()
	thisnode.DirFlag(c, &n.dir)
	cli.SizeFlag(f, &n.capacity, "capacity", "", "disk space to offer, such as 500GB")
	f.StringVar(&n.config.Zone, "zone", ledger.UnnamedZone, "name for the nodes that can fail together: a rack, a site, a provider; the default is one zone for each operator")
	f.StringSliceVar(&n.config.Listen, "listen", []string{"/ip4/127.0.0.1/tcp/0"}, thisnode.ListenForms)
	f.StringSliceVar(&n.config.Announce, "announce", nil, "public address (multiaddr) of the node, if it differs from --listen")
	f.StringVar(&n.router, "router", "", "router to ask for port forwarding by UPnP or NAT-PMP: auto, its address, or off (default: auto; off with --announce, on loopback, and in networks named test-*)")
	relay := f.Bool("relay", false, "relay for nodes that others cannot dial (default: only in a closed network)")
	n.relay = func() *bool {
		if !f.Changed("relay") {
			return nil
		}
		return relay
	}
	f.BoolVar(&n.config.BuildShards, "build-shards", false, "exchange shards with other nodes so that backups upload less; multiplies this node's traffic")
	f.StringSliceVar(&n.config.Bootstrap, "bootstrap", nil, "address of another node (multiaddr), or a file with one address per line; omit for the first node")
	f.StringVar(&n.config.Network, "network", "", "name of the network (default: that of the --bootstrap node)")
	f.StringVar(&n.config.Admin, "admin", nodeconfig.DefaultAdmin, "loopback address for status and metrics")
}

// read completes the configuration.
func (n *nodeFlags) read(ctx context.Context, a *cli.App) (err error) {
	n.config.Zone, n.config.Network = typed.Name(n.config.Zone), typed.Plain(n.config.Network)
	if err := cli.PlainName("--zone", n.config.Zone); err != nil {
		return err
	}
	if n.config.Capacity, err = cli.ParseSize(n.capacity); err != nil {
		return err
	}
	if n.config.Listen, err = thisnode.Multiaddrs(n.config.Listen); err != nil {
		return err
	}
	if n.config.Bootstrap, err = a.Addresses(n.config.Bootstrap); err != nil {
		return err
	}
	if n.config.Network == "" {
		if n.config.Network, err = networkOf(ctx, n.config.Bootstrap); err != nil {
			return exit.WithHint(fmt.Errorf("learn the network's name: %w", err), exit.Explain(err).Exit,
				"check the address after --bootstrap, and that its node runs; or name the network with --network")
		}
	}
	n.config.Router, n.config.Relay = thisnode.RouterOf(n.router, n.config), n.relay()
	return nil
}

// namesNetwork reports whether the flags name a network, or a node that knows it.
func (n *nodeFlags) namesNetwork() bool { return n.config.Network != "" || len(n.config.Bootstrap) > 0 }

// networkOf asks the first of some nodes that answers for the name of its network.
func networkOf(ctx context.Context, bootstrap []string) (string, error) {
	key, err := ident.GenerateKey(rand.Reader)
	if err != nil {
		return "", err
	}
	host, err := p2p.New(ctx, p2p.Config{Key: key, Bootstrap: bootstrap})
	if err != nil {
		return "", err
	}
	defer host.Close()
	err = host.Start(ctx)
	return host.Network(), err
}

// warnLoopback tells of a new node that other machines cannot reach. With announce, a proxy may pass them on.
func warnLoopback(a *cli.App, c nodeconfig.Config) {
	if thisnode.OnLoopbackOnly(c) && len(c.Announce) == 0 && !strings.HasPrefix(c.Network, "test-") {
		a.Warn(`the node listens only on loopback, so no other machine can reach it; set listen = ["/ip4/0.0.0.0/tcp/4710"] in node.toml`)
	}
}

func nodeInit(a *cli.App) *cobra.Command {
	var n nodeFlags
	var operator string
	c := &cobra.Command{
		Use: "init", Short: "create a node in an empty folder", Args: cli.Exactly(0),
		Example: "  holdfast node init --operator operator.key --capacity 500GB \\\n    --zone rack-1 --listen /ip4/0.0.0.0/tcp/4710 --bootstrap ADDR",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(n.dir); err != nil {
				return err
			}
			if operator == "" || n.capacity == "" || !n.namesNetwork() {
				return exit.Usagef("--operator and --capacity are needed, and --bootstrap or --network")
			}
			if err := n.read(c.Context(), a); err != nil {
				return err
			}
			return initNode(a, n.dir, operator, n.config)
		},
	}
	n.add(c)
	c.Flags().StringVar(&operator, "operator", "", "the operator's key file; if the key is kept offline, use holdfast node request")
	return c
}

func initNode(a *cli.App, dir, operator string, config nodeconfig.Config) error {
	key, name, err := a.OperatorKey(operator)
	if err != nil {
		return err
	}
	cert, err := identity.Init(identity.InitConfig{Dir: dir, Config: config, Operator: key, OperatorName: name, Now: a.Clock})
	if err != nil {
		return err
	}
	warnLoopback(a, config)
	id := p2p.PeerID(cert.Node)
	a.Report(initMessage{
		Dir: dir, Node: cert.Node.String(), PeerID: id, Operator: cert.Operator.String(),
		Network: cert.Network, Zone: cert.Zone, Capacity: config.Capacity, Expires: cli.Time(time.UnixMilli(cert.Expires)),
	}, func() {
		a.Printf("node %s of operator %s in network %s, offering %s\n", id, name, cert.Network, prose.FormatSize(config.Capacity))
		if config.Router != "" {
			a.Say("the node asks the router to forward its port, by UPnP or NAT-PMP; if that fails, forward the port of %s to this machine yourself", strings.Join(config.Listen, ", "))
		}
		a.Say("next: %v, or %v in the foreground; then %v says whether others can dial the node",
			remedy.Command{"node", "service", "install"}, remedy.Command{"node", "run"}, remedy.Command{"node", "status"})
	})
	return nil
}
