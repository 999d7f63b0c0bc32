package site

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/node/participants"
	"holdfast/p2p"
	"holdfast/p2p/network/pass"
)

// Site is where a machine keeps its pass and its node. Neither folder need exist.
type Site struct {
	Home string // HOLDFAST_HOME
	Dir  string // the node's folder
}

// OperatorKey is where a new operator's key is written.
func (s Site) OperatorKey() string { return filepath.Join(s.Home, "operator.key") }

// hasNode is true unless it is certain that the folder holds no node.
func (s Site) hasNode() bool {
	_, err := os.Lstat(filepath.Join(s.Dir, nodeconfig.ConfigName))
	return s.Dir != "" && !errors.Is(err, fs.ErrNotExist)
}

// known is what a site has on disk of its network.
type known struct {
	*pass.Network
	withNode bool // the node in Dir is of this network
}

// open returns the network of the home, with what the site's node has learnt since. A home without
// a network borrows the node's, and nothing is saved then.
func (s Site) open() (known, error) {
	n, err := pass.Open(s.Home)
	if !s.hasNode() {
		return known{Network: n}, err
	}
	l, unread := participants.Read(s.Dir)
	switch {
	case unread != nil:
		return known{Network: n}, err
	case errors.Is(err, pass.ErrNone):
		return known{&pass.Network{ID: l.ID(), Name: l.Name(), List: l}, true}, nil
	case err != nil || n.ID != l.ID():
		return known{Network: n}, err
	case n.List == nil:
		n.List = l
	}
	n.List, _ = n.List.With(l.Records()...) // they are verified, so only room can lack
	n.List = n.List.Adopt(l.Removals()...)
	return known{n, true}, nil
}

// connect joins the network by all addresses that the site knows. The caller closes the host.
func (s Site) connect(ctx context.Context, k known, wait time.Duration) (*p2p.Host, error) {
	var own []string
	if k.withNode {
		limited, cancel := context.WithTimeout(ctx, wait/2)
		status, _ := node.Ask(limited, s.Dir) // the other nodes do without it
		cancel()
		own, k.Book.Shared = status.LocalAddrs, s.Dir
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	return k.Connect(ctx, own...)
}
