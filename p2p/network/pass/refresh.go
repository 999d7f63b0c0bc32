package pass

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/networkrpc"
)

// maxBootstrap limits the addresses that are dialled first.
const maxBootstrap = 64

// Bootstrap returns addresses to join the network by: those that the address book has as proved, and those of the
// invitation. Each node has one before any has a second.
func (n *Network) Bootstrap() (all []string) {
	var nodes []ident.PublicKey
	if n.List != nil {
		nodes = n.List.Nodes()
	}
	for _, l := range n.Book.Read(n.Name, nodes) {
		for _, a := range l.Proved {
			if slices.Contains(nodes, l.Node) {
				all = append(all, p2p.JoinAddr(a, l.Node))
			}
		}
	}
	all = append(all, slices.DeleteFunc(slices.Clone(n.Addrs), func(a string) bool { return slices.Contains(all, a) })...)
	all = slices.DeleteFunc(all, func(a string) bool { return p2p.CheckAddress(a) != nil })
	all = p2p.InTurns(all, func(a string) string { return a[strings.LastIndex(a, "/"):] })
	return all[:min(len(all), maxBootstrap)]
}

// Connect joins the network as a client, by the remembered addresses and by more, such as those of
// this machine's node. The caller closes the host.
func (n *Network) Connect(ctx context.Context, more ...string) (*p2p.Host, error) {
	bootstrap := slices.Concat(more, n.Bootstrap())
	return dial(ctx, p2p.Config{Network: n.Name, Bootstrap: bootstrap[:min(len(bootstrap), maxBootstrap)], Book: n.Book})
}

// Dial joins a network as a client with a new key. The caller closes the host.
func Dial(ctx context.Context, name string, bootstrap []string) (*p2p.Host, error) {
	return dial(ctx, p2p.Config{Network: name, Bootstrap: bootstrap})
}

func dial(ctx context.Context, c p2p.Config) (_ *p2p.Host, err error) {
	if len(c.Bootstrap) == 0 {
		return nil, fmt.Errorf("network %s is %w: no address of it is known", c.Network, p2p.ErrUnreachable)
	}
	if c.Key, err = ident.GenerateKey(rand.Reader); err != nil {
		return nil, err
	}
	if err := p2p.StartOnDemand(ctx, c.Network); err != nil {
		return nil, err
	}
	h, err := p2p.New(ctx, c)
	if err != nil {
		return nil, err
	}
	if err := h.Start(ctx); err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return h, nil
}

// Refresh exchanges records with all nodes, counts the votes as a node does, and saves the list.
// It returns which nodes have answered; if none has, the error wraps
// p2p.ErrUnreachable. If only saving fails, the fields are up to date.
func (n *Network) Refresh(ctx context.Context, h *p2p.Host) (network.Round, error) {
	client := networkrpc.Over(h)
	if n.List == nil {
		if n.List = n.fetch(ctx, client, h.Known()); n.List == nil {
			return nil, n.whyNoList(ctx, h)
		}
	}
	held := &shared{list: n.List}
	round := client.Round(ctx, held, ident.PublicKey{})
	n.List = held.list.Settle(round)
	nodes := n.List.Nodes()
	if !slices.ContainsFunc(nodes, func(node ident.PublicKey) bool { return round[node] }) {
		return round, n.whyNoList(ctx, h)
	}
	return round, n.saveList()
}

// LearnFrom adds the records of the nodes at some addresses to the list, and saves it. Refresh asks only the nodes of
// the list, which may all be gone. Each record is signed by a participant, so the sender can add none of its own.
func (n *Network) LearnFrom(ctx context.Context, addrs []string) error {
	h, err := Dial(ctx, n.Name, addrs)
	if err != nil {
		return err
	}
	defer h.Close()
	theirs := n.fetch(ctx, networkrpc.Over(h), h.Greeted())
	if theirs == nil {
		return errors.New("the node shows no list of this machine's network")
	}
	n.List, _ = cmp.Or(n.List, theirs).With(theirs.Records()...) // they are verified, so only room can lack
	return n.saveList()
}

// fetch returns this network's list from any of some nodes, without their removals.
func (n *Network) fetch(ctx context.Context, client networkrpc.Client, nodes []p2p.Node) *network.List {
	for _, node := range nodes {
		if l := fetchFrom(ctx, client, node.Certificate.Node).list; l != nil && l.ID() == n.ID {
			return l
		}
	}
	return nil
}

// fetched is a node's verified records, and the removals that it reports. Its list is nil if it has none.
type fetched struct {
	list    *network.List
	removed []network.Removal
	err     error
}

func fetchFrom(ctx context.Context, client networkrpc.Client, node ident.PublicKey) (f fetched) {
	ctx, cancel := pace.Within(ctx, networkrpc.AskLimit)
	defer cancel()
	c, err := client.Fetch(ctx, node)
	if err != nil {
		return fetched{err: err}
	}
	f.removed, c.Removed = c.Removed, nil
	f.list, f.err = c.List()
	return f
}

// shared is a list during a round.
type shared struct {
	mu   sync.Mutex
	list *network.List
}

// List implements networkrpc.Holder.
func (s *shared) List() *network.List {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.list
}

// Add implements networkrpc.Holder.
func (s *shared) Add(records []ident.Signed) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.list, err = s.list.With(records...)
	return err
}
