package pass

import (
	"holdfast/internal/ident"
	"holdfast/p2p/network"
)

// Install gives a home a pass that a list names already, as that of a network which was founded without a running node.
func Install(home string, key ident.PrivateKey, l *network.List, participant ident.PublicKey, addrs []string) error {
	p := Pending{home: home, file: passFile{V: fileVersion, Seed: key.Seed(), Ticket: l.ID()}}
	_, err := p.Finish(l, participant, addrs)
	return err
}
