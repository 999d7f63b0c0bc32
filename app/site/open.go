package site

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/node"
	"holdfast/node/backupwatch"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
	"holdfast/p2p/network/pass"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/lookup"
)

// othersShown is how many nodes are greeted besides the site's partners. An open network may have thousands.
const othersShown = 32

// OpenView is an open network as a site sees it. Such a network has no list of participants.
type OpenView struct {
	Name    string
	Nodes   []OpenNode          // by name
	Backups *backupwatch.Report // of the vaults on the site's node; nil without one that answers
	HasNode bool
}

// OpenNode is a node that shares a vault with the site, or another one that has answered. Its name is its own claim.
type OpenNode struct {
	node.Partner
	Self    bool
	Answers bool
	Relayed bool
	Leaving bool
	Free    int64 // bytes
}

// LookOpen greets the nodes of the open network that the site's node is in, or else the first of the home's vaults. With
// neither, the error is pass.ErrNone.
func (s Site) LookOpen(ctx context.Context, home local.Home, wait time.Duration) (OpenView, error) {
	v := OpenView{HasNode: s.hasNode()}
	var bootstrap []string
	if v.HasNode {
		bootstrap = s.askOpenNode(ctx, &v, wait)
	}
	bootstrap = append(bootstrap, v.addVaults(home)...)
	if v.Name == "" {
		return v, pass.ErrNone
	}
	key, err := ident.GenerateKey(rand.Reader)
	if err != nil {
		return v, err
	}
	limited, cancel := context.WithTimeout(ctx, 2*wait)
	defer cancel()
	if h, err := lookup.JoinNetwork(limited, key, v.Name, bootstrap, local.Options{}); err == nil { // otherwise no node answers
		defer h.Close()
		v.greet(limited, h)
	}
	slices.SortFunc(v.Nodes, func(a, b OpenNode) int { return cmp.Or(cmp.Compare(a.Name, b.Name), a.Node.Compare(b.Node)) })
	return v, ctx.Err()
}

// askOpenNode takes in what the site's node knows, and returns where to enter its network.
func (s Site) askOpenNode(ctx context.Context, v *OpenView, wait time.Duration) (bootstrap []string) {
	if cert, _, err := identity.ReadCertificate(s.Dir); err == nil {
		v.Name = cert.Network
		v.row(node.Partner{Node: cert.Node, Operator: cert.Operator, Name: cert.Name}).Self = true
	}
	if config, err := nodeconfig.ReadConfig(s.Dir); err == nil {
		bootstrap = config.Bootstrap
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	status, _ := node.Ask(ctx, s.Dir) // the other nodes do without it
	outlook, _ := node.AskOutlook(ctx, s.Dir)
	v.Backups = outlook.Backups
	for _, p := range outlook.Partners {
		v.row(p).AwayUntil = p.AwayUntil
	}
	return slices.Concat(status.LocalAddrs, bootstrap)
}

// addVaults takes in the members of the home's vaults in this network, and returns their addresses.
func (v *OpenView) addVaults(home local.Home) (bootstrap []string) {
	names, _ := home.Names() // holdfast vault list names what cannot be read
	for _, name := range names {
		p, err := home.Load(name)
		if err != nil {
			continue
		}
		chain, err := replica.KnownCharters(home, p)
		if err != nil {
			continue
		}
		v.Name = cmp.Or(v.Name, chain.Current().Network)
		if v.Name != chain.Current().Network {
			continue
		}
		bootstrap = append(bootstrap, p.Bootstrap...)
		for _, m := range chain.Current().Members {
			v.row(node.Partner{Node: m.Node, Operator: m.Operator, Name: m.Name})
		}
	}
	return bootstrap
}

// row returns a node's row, which it adds if there is none. It is valid until the next call.
func (v *OpenView) row(p node.Partner) *OpenNode {
	i := slices.IndexFunc(v.Nodes, func(n OpenNode) bool { return n.Node == p.Node })
	if i < 0 {
		i = len(v.Nodes)
		v.Nodes = append(v.Nodes, OpenNode{Partner: p})
	}
	return &v.Nodes[i]
}

func (v *OpenView) greet(ctx context.Context, h *p2p.Host) {
	var partners []ident.PublicKey
	for _, n := range v.Nodes {
		partners = append(partners, n.Node)
	}
	answered, _ := h.Some(ctx, othersShown, partners...) // the rows show who is silent
	now := time.Now()
	for _, n := range answered {
		c := n.Certificate
		row := v.row(node.Partner{Node: c.Node, Operator: c.Operator, Name: c.Name})
		row.Answers, row.Relayed, row.Leaving = true, len(n.Via) > 0, n.State == p2p.Draining
		row.Free, row.AwayUntil = n.Space, time.Time{}
	}
	for _, n := range answered {
		if n.StateAt(now) == p2p.Away {
			v.row(node.Partner{Node: n.Certificate.Node}).AwayUntil = n.Until
		}
	}
	// A silent node's own record in the DHT tells of an absence too.
	silent := slices.DeleteFunc(slices.Clone(v.Nodes), func(n OpenNode) bool { return n.Answers || !n.AwayUntil.IsZero() })
	records := fan.Map(silent, fan.All, func(n OpenNode) p2p.Node {
		record, _ := h.Node(ctx, n.Node) // without one, it has announced nothing
		return record
	})
	for i, record := range records {
		if record.StateAt(now) == p2p.Away {
			v.row(silent[i].Partner).AwayUntil = record.Until
		}
	}
}
