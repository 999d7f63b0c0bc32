package site

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodehost"
	"holdfast/node/participants"
	"holdfast/node/relocate"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/addressbook"
	"holdfast/p2p/network/pass"
	"holdfast/store/disk"
)

// This file holds how a lost machine's place in its network comes back from saved keys.

// ErrStillRuns says that a node was to be rebuilt that answers elsewhere.
var ErrStillRuns = errkind.New(errkind.NodeRuns, "the node of these keys still runs on another machine")

// Rebuilt is a node that has come back from its saved keys.
type Rebuilt struct {
	Cert      ledger.NodeCertificate
	Again     bool // the folder held the node already, and nothing was changed
	Alone     bool // no other node has answered
	OtherPass bool // the home keeps another place in a network
}

// Rebuild makes the saved node in the site's folder, and gives the home its operator's pass. It fits the node's ports
// and capacity to this machine, and does not start it. It can be repeated.
func (s Site) Rebuild(ctx context.Context, saved identity.Saved, now func() time.Time) (r Rebuilt, err error) {
	if err := identity.CheckNoMove(s.Dir); err != nil {
		return r, err
	}
	if s.hasNode() {
		cert, _, err := identity.ReadCertificate(s.Dir)
		if err != nil || cert.Node != saved.Cert.Node {
			return r, fmt.Errorf("%w: %s", identity.ErrNodeExists, s.Dir)
		}
		return Rebuilt{Cert: cert, Again: true}, nil
	}
	savedList, err := listOf(saved)
	if err != nil {
		return r, err
	}
	capacity, err := s.capacityFor(saved.Config)
	if err != nil {
		return r, err
	}
	found, err := s.findNetwork(ctx, saved, savedList)
	if err != nil {
		return r, err
	}
	r.Alone = found.alone
	r.Cert, err = identity.Rebuild(s.Dir, saved, now, func() (err error) {
		r.OtherPass, err = s.takePlace(saved, found)
		return errors.Join(err, s.noteSaved(saved, savedList))
	})
	if err != nil {
		return r, err
	}
	if err := s.fitConfig(saved.Config, capacity); err != nil {
		return r, err
	}
	return r, nodehost.HandOver(s.Dir)
}

// capacityFor keeps the capacity of a main volume that has outlived its machine, since its shards take the room.
func (s Site) capacityFor(c nodeconfig.Config) (int64, error) {
	volume := filepath.Join(s.Dir, nodeconfig.VolumeName)
	if _, err := disk.ReadMarker(volume); err == nil {
		return c.Capacity, nil
	}
	return fitDisk(volume, c.Capacity)
}

// listOf returns nil for a node of an open network.
func listOf(saved identity.Saved) (*network.List, error) {
	if len(saved.List) == 0 {
		return nil, nil
	}
	l, err := network.Parse(saved.List)
	if err != nil || l.Name() != saved.Cert.Network {
		return nil, fmt.Errorf("%w: their list of participants cannot be used", identity.ErrSavedDamaged)
	}
	return l, nil
}

// foundNetwork is a saved node's network as it is today.
type foundNetwork struct {
	list       *network.List // nil if the network is open
	neighbours []p2p.Listing
	addrs      []string
	alone      bool
}

// findNetwork adds to the saved list and addresses what the home and the other nodes know.
//
// SPEC: A node that answers, or whose operator was removed, is not rebuilt.
func (s Site) findNetwork(ctx context.Context, saved identity.Saved, l *network.List) (foundNetwork, error) {
	n, nodes := &pass.Network{Name: saved.Cert.Network}, []ident.PublicKey{saved.Cert.Node}
	if l != nil {
		n.ID, n.List = l.ID(), s.withHomesList(l)
		nodes = n.List.Nodes()
	}
	found := foundNetwork{alone: true, neighbours: slices.Concat(addressbook.Book{Dir: s.Home}.Read(n.Name, nodes), saved.Neighbours)}
	for _, neighbour := range found.neighbours {
		for _, addr := range neighbour.Proved {
			n.Addrs = append(n.Addrs, p2p.JoinAddr(addr, neighbour.Node))
		}
	}
	n.Addrs = append(n.Addrs, saved.Config.Bootstrap...)
	slices.Sort(n.Addrs)
	n.Addrs = slices.Compact(n.Addrs)
	limited, cancel := context.WithTimeout(ctx, 6*Patience)
	defer cancel()
	if h, unreached := n.Connect(limited); unreached == nil {
		defer h.Close()
		if answers(ctx, h, saved.Cert.Node) {
			return found, ErrStillRuns
		}
		catchUp(ctx, h, n)
		found.alone = false
		found.neighbours = append(h.Listings(), found.neighbours...)
	}
	found.list = n.List
	found.addrs = n.Bootstrap()
	if err := ctx.Err(); err != nil || l == nil {
		return found, err
	}
	if err := n.List.CheckCurrent(network.Speaker{Operator: saved.Cert.Operator, Node: saved.Node}); errors.Is(err, network.ErrRemoved) {
		return found, err
	}
	return found, nil
}

func (s Site) withHomesList(l *network.List) *network.List {
	own, err := pass.Open(s.Home)
	if err != nil || own.List == nil || own.ID != l.ID() {
		return l
	}
	l, _ = l.With(own.List.Records()...) // they are verified, so only room can lack
	return l.Adopt(own.List.Removals()...)
}

func answers(ctx context.Context, h *p2p.Host, node ident.PublicKey) bool {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	_, err := h.Greet(ctx, node)
	return err == nil
}

// catchUp learns what it can in time. The node learns the rest when it runs.
func catchUp(ctx context.Context, h *p2p.Host, n *pass.Network) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	if n.List == nil {
		_, _ = h.Some(ctx, neighbours)
		return
	}
	greetAll(ctx, h, survey(ctx, n, h, Patience/2), Patience)
}

// takePlace writes the addresses, the list and the pass.
func (s Site) takePlace(saved identity.Saved, found foundNetwork) (otherPass bool, _ error) {
	if err := (addressbook.Book{Dir: s.Dir}).Note(saved.Cert.Network, nil, found.neighbours); err != nil {
		return false, err
	}
	if found.list == nil {
		return false, nil
	}
	if err := participants.Install(s.Dir, found.list); err != nil {
		return false, err
	}
	if len(saved.Pass) == 0 {
		return false, nil
	}
	err := pass.Import(s.Home, saved.Pass, found.list, saved.Cert.Operator, found.addrs)
	if errors.Is(err, pass.ErrOtherPass) {
		return true, nil
	}
	return false, err
}

// fitConfig keeps addresses that this machine lacks: only the operator knows which may take their place.
func (s Site) fitConfig(saved nodeconfig.Config, capacity int64) error {
	c := saved
	c.Capacity = capacity
	if listen := relocate.FitListen(saved.Listen); len(listen) > 0 {
		c.Listen = listen
	}
	if c.Capacity == saved.Capacity && slices.Equal(c.Listen, saved.Listen) {
		return nil
	}
	return nodeconfig.WriteConfig(s.Dir, c)
}
