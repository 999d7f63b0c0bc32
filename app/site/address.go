package site

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/node"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
	"holdfast/p2p/network/addressbook"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/pass"
	"holdfast/vault/replica/lookup"
)

// Address is where a site's node is found.
type Address struct {
	Line   string
	Addrs  []string // in the line, without /p2p/
	Unsure bool     // no other node confirms them, and none was given: a router's new address is unknown inside
}

// AddressLine returns the line that lets other machines find the site's node again. A valid ip is the node's new public
// address: it comes first, and replaces those of its family in announce.
func (s Site) AddressLine(ctx context.Context, ip netip.Addr) (Address, error) {
	keys, err := identity.ReadKeys(s.Dir)
	if err != nil {
		return Address{}, err
	}
	status, err := node.Ask(ctx, s.Dir)
	if err != nil {
		return Address{}, err
	}
	a := Address{Addrs: status.Reach.Ways, Unsure: !ip.IsValid() && status.Peers == 0}
	if ip.IsValid() {
		ports, err := p2p.ListenPorts(slices.DeleteFunc(slices.Clone(a.Addrs), func(a string) bool { return strings.Contains(a, "/p2p/") }))
		if err != nil || len(ports) == 0 {
			return a, errors.Join(fmt.Errorf("%w: the node has no port", nodeconfig.ErrConfig), err)
		}
		given := atHost(fmt.Sprintf("/ip4/0.0.0.0/tcp/%d", ports[0]), ip)
		a.Addrs = append([]string{given}, slices.DeleteFunc(a.Addrs, func(old string) bool { return isReplacedBy(old, ip) })...)
		if err := s.change(func(c *nodeconfig.Config) { c.Announce = movedTo(c.Announce, ip) }); err != nil {
			return a, err
		}
	}
	a.Line, err = invitation.AddressLine(keys.Cert.Node, a.Addrs)
	return a, err
}

// atHost returns a direct address with another host.
func atHost(addr string, ip netip.Addr) string {
	family := "/ip6/"
	if ip.Is4() {
		family = "/ip4/"
	}
	return family + ip.String() + addr[strings.LastIndex(addr, "/tcp/"):]
}

// isReplacedBy reports whether a direct address has the family and scope of a new one.
func isReplacedBy(addr string, ip netip.Addr) bool {
	fresh := atHost(addr, ip)
	return !strings.Contains(addr, "/p2p/") && addr[:len("/ip4/")] == fresh[:len("/ip4/")] &&
		ScopeOf([]string{addr}) == ScopeOf([]string{fresh})
}

func movedTo(addrs []string, ip netip.Addr) []string {
	addrs = slices.Clone(addrs)
	for i, a := range addrs {
		if isReplacedBy(a, ip) {
			addrs[i] = atHost(a, ip)
		}
	}
	return addrs
}

// SetHostName gives the site's node a DNS name, or takes it away with an empty one. A node that runs tells the others by itself.
func (s Site) SetHostName(name string) error {
	return s.change(func(c *nodeconfig.Config) { c.HostName = name })
}

// change writes node.toml if edit changes announce or hostname.
func (s Site) change(edit func(*nodeconfig.Config)) error {
	before, err := nodeconfig.ReadConfig(s.Dir)
	if err != nil {
		return err
	}
	c := before
	if edit(&c); c.HostName == before.HostName && slices.Equal(c.Announce, before.Announce) {
		return nil
	}
	if err := c.Validate(); err != nil {
		return err
	}
	return nodeconfig.WriteConfig(s.Dir, c)
}

// Mended is a node that a site has found again.
type Mended struct {
	Network  string
	Operator string // by the node's certificate
	Node     bool   // the site's own node knows the address too
}

// neighbours is how many nodes Mend and ProveNeighbours greet at most, the first one among them.
const neighbours = 16

// ErrUnknownNode is the error of a line whose node the site has never heard of, and no charter proves.
var ErrUnknownNode = errors.New("this machine does not know the node in the line")

// knows reports whether a node is in one of the site's books, its network list, its node.toml, or its vaults' addresses.
func (s Site) knows(node ident.PublicKey, vaults []keptVault) bool {
	var addrs []string
	for _, k := range vaults {
		addrs = append(addrs, k.place.Bootstrap...)
	}
	config, _ := nodeconfig.ReadConfig(s.Dir) // what cannot be read names no node
	if k, err := s.open(); err == nil {
		if k.List != nil && slices.Contains(k.List.Nodes(), node) {
			return true
		}
		addrs = slices.Concat(addrs, k.Addrs)
	}
	return len(addressbook.Book{Dir: s.Home, Shared: s.Dir}.Read("", []ident.PublicKey{node})) > 0 ||
		slices.ContainsFunc(slices.Concat(addrs, config.Bootstrap), func(a string) bool { return strings.Contains(a, p2p.JoinAddr("", node)) })
}

// Mend finds a node at the complete addresses of its line, and notes it in the address books of the user and of the
// site's node. Vaults, guardians and what runs take it from there. Nothing is noted unless the node proves its key.
// A node that the site does not know must also be proved by the charters of one of its vaults.
func (s Site) Mend(ctx context.Context, v Vaults, moved ident.PublicKey, addrs []string) (Mended, error) {
	vaults := v.all()
	isKnown := s.knows(moved, vaults)
	if !isKnown && len(vaults) == 0 {
		return Mended{}, ErrUnknownNode
	}
	h, err := pass.Dial(ctx, "", addrs)
	if err != nil {
		return Mended{}, fmt.Errorf("the node does not answer at the addresses in the line: %w", err)
	}
	defer h.Close()
	_, _ = h.Some(ctx, neighbours) // a relay in the line may have answered first
	// Only the node's own listing is noted.
	m, met := Mended{Network: h.Network()}, slices.DeleteFunc(h.Listings(), func(l p2p.Listing) bool { return l.Node != moved })
	for _, n := range h.Greeted() {
		if n.Certificate.Node == moved {
			m.Operator = n.Certificate.Name
		}
	}
	if m.Operator == "" {
		return m, fmt.Errorf("the node in the line is %w: only its relay answers", p2p.ErrUnreachable)
	}
	proved, err := s.meetInAll(ctx, v, m.Network, moved, addrs)
	switch {
	case errors.Is(err, lookup.ErrTwoChains):
		return m, err
	case !isKnown && !proved:
		return m, cmp.Or(err, fmt.Errorf("%w, and the rules of its vaults do not name it", ErrUnknownNode))
	case err != nil:
		v.Options.WithDefaults().Warn(err.Error())
	}
	if err := linkguard.MkdirAll(s.Home, 0o700); err != nil {
		return m, err
	}
	if err := (addressbook.Book{Dir: s.Home}).Note(m.Network, nil, met); err != nil || !s.hasNode() {
		return m, err
	}
	cert, _, err := identity.ReadCertificate(s.Dir)
	if err != nil || cert.Network != m.Network {
		return m, err
	}
	err = addressbook.Book{Dir: s.Dir}.Note(m.Network, nil, met)
	m.Node = err == nil
	return m, err
}

// ProveNeighbours dials the nodes that the site's running node knows, and notes in its address book where they have answered.
// A node that starts dials no private address that was only claimed, and a founder may never have dialled another node.
// At a new address it would then find none of them, and none would find it.
func (s Site) ProveNeighbours(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	own, err := node.Ask(ctx, s.Dir)
	if err != nil {
		return err
	}
	h, err := pass.Dial(ctx, own.Network, own.LocalAddrs)
	if err != nil {
		return err
	}
	defer h.Close()
	_, _ = h.Some(ctx, neighbours) // those that have answered in time are enough
	return addressbook.Book{Dir: s.Dir}.Note(own.Network, nil, h.Listings())
}
