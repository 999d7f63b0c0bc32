package participants

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/node/nodeconfig"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
	"holdfast/p2p/networkrpc"
)

// NewNode is a node that does not run. Its keys need not be saved yet.
type NewNode struct {
	Dir  string
	Key  ident.PrivateKey // the node key
	Cert ident.Signed

	// Save writes keys and node.toml, with these addresses of other nodes. It is called last but for
	// the pass, when Dir holds the list, so that the node never starts as an open one. Nil does nothing.
	Save func(bootstrap []string) error

	// Approve is told what the inviter says of itself, before an operator that is new to the network is admitted.
	// Its error ends the join. It may be nil, and is not called if the inviter does not say.
	Approve func(networkrpc.About) error
}

// Found makes a closed network with the name in the node's certificate. If it fails before Save has
// succeeded it leaves nothing behind. The same call again finishes one that was interrupted.
func Found(home string, n NewNode, now time.Time) (*pass.Network, error) {
	joined, err := found(home, n, now)
	if err != nil {
		return nil, fmt.Errorf("create network: %w", err)
	}
	return joined, nil
}

func found(home string, n NewNode, now time.Time) (*pass.Network, error) {
	l, err := n.installed()
	if err != nil {
		return nil, err
	}
	if l != nil && l.Participants()[0].Nodes[0] != n.Key.Public() {
		return nil, alreadyIn(n.Dir, l.Name())
	}
	if err := checkHome(home, func(id ident.CID) bool { return l != nil && id == l.ID() }); err != nil {
		return nil, err
	}
	p, err := pass.Begin(home, ident.SumRaw(n.Key.Public().Bytes()))
	if err != nil {
		return nil, err
	}
	if l == nil {
		l, err = network.Found(n.Key, n.Cert, p.Key().Public(), now)
	}
	if err == nil && !l.Admits(network.Applicant{Key: l.Participants()[0].Key, Pass: p.Key().Public()}) {
		err = fmt.Errorf("the node in %s has founded network %s already, with another HOLDFAST_HOME", n.Dir, l.Name())
	}
	if err == nil {
		err = n.save(l, nil)
	}
	if err != nil {
		p.Discard()
		return nil, err
	}
	return p.Finish(l, l.Participants()[0].Key, nil)
}

// installed returns the list of a finished node, and nil for any other folder.
func (n NewNode) installed() (*network.List, error) {
	if _, err := os.Lstat(filepath.Join(n.Dir, nodeconfig.ConfigName)); err != nil || !Closed(n.Dir) {
		return nil, nil
	}
	return Read(n.Dir)
}

// save installs the list, unless the node has it, and takes that back if Save fails.
func (n NewNode) save(l *network.List, bootstrap []string) error {
	had, err := n.installed()
	if err != nil {
		return err
	}
	_, missing := os.Lstat(n.Dir)
	if had == nil {
		err = Install(n.Dir, l)
	}
	if err == nil && n.Save != nil {
		err = n.Save(bootstrap)
	}
	if err != nil && had == nil {
		err = errors.Join(err, linkguard.RemoveAll(filepath.Join(n.Dir, Folder)))
		if missing != nil {
			_ = linkguard.Remove(n.Dir) // it stays if Save has left something there
		}
	}
	return err
}

// checkHome refuses a home that has another network than the wanted one.
func checkHome(home string, wanted func(id ident.CID) bool) error {
	switch own, err := pass.Open(home); {
	case errors.Is(err, pass.ErrNone):
		return nil
	case err != nil:
		return err
	case !wanted(own.ID):
		return alreadyIn(home, own.Name)
	}
	return nil
}

func alreadyIn(folder, name string) error {
	return fmt.Errorf("%w: %s is in network %s", ErrOtherNetwork, folder, name)
}
