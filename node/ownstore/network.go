package ownstore

import (
	"errors"

	"holdfast/internal/fan"
	"holdfast/node/identity"
	"holdfast/node/participants"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/addressbook"
	"holdfast/p2p/network/pass"
	"holdfast/store/seats"
)

// found makes the closed network of a new store: the first seat founds it, and admits the others.
func (s Store) found(l seats.Layout) error {
	key, err := s.key(passKey())
	if err != nil {
		return err
	}
	founder, err := identity.ReadKeys(l.NodeDir(l.Seats[0]))
	if err != nil {
		return err
	}
	list, err := network.Found(founder.Node, founder.Signed, key.Public(), s.now())
	if err != nil {
		return err
	}
	for _, seat := range l.Seats[1:] {
		guest, err := identity.ReadKeys(l.NodeDir(seat))
		if err != nil {
			return err
		}
		request, err := network.SignOperatorRequest(list.ID(), guest.Node, guest.Signed, key.Public())
		if err != nil {
			return err
		}
		if list, err = list.Admit(network.Speaker{Operator: founder.Cert.Operator, Node: founder.Node}, request, 0, s.now()); err != nil {
			return err
		}
	}
	return errors.Join(fan.Map(l.Active(), fan.All, func(seat seats.Seat) error { return participants.Install(l.NodeDir(seat), list) })...)
}

// participants returns the network's list, from a seat or else from the home.
func (s Store) participants(l seats.Layout) (*network.List, error) {
	for _, seat := range Present(l) {
		if list, err := participants.Read(l.NodeDir(seat)); err == nil {
			return list, nil
		}
	}
	if own, err := pass.Open(s.Home); err == nil && own.List != nil {
		return own.List, nil
	}
	return nil, errors.New("no folder of the store has its list of participants")
}

// enter gives the home the first seat's pass unless it has one, and the addresses of all seats.
func (s Store) enter(l seats.Layout) error {
	listings, err := s.listings(l)
	if err == nil {
		err = addressbook.Book{Dir: s.Home}.Note(l.Network(), nil, listings)
	}
	if own, none := pass.Open(s.Home); err != nil || none == nil && !own.Self.IsZero() {
		return err
	}
	key, err := s.key(passKey())
	if err != nil {
		return err
	}
	list, err := s.participants(l)
	if err != nil {
		return err
	}
	return pass.Install(s.Home, key, list, list.Participants()[0].Key, addrsOf(listings))
}

func (s Store) listings(l seats.Layout) (all []p2p.Listing, _ error) {
	for _, seat := range l.Active() {
		key, err := s.key(nodeKey(seat))
		if err != nil {
			return nil, err
		}
		all = append(all, p2p.Listing{Node: key.Public(), Proved: []string{addrAt(loopback, seat)}, Named: true})
	}
	return all, nil
}

func addrsOf(listings []p2p.Listing) (addrs []string) {
	for _, one := range listings {
		addrs = append(addrs, p2p.JoinAddr(one.Proved[0], one.Node))
	}
	return addrs
}

// Addrs returns where this machine reaches the seats.
func (s Store) Addrs(l seats.Layout) ([]string, error) {
	listings, err := s.listings(l)
	return addrsOf(listings), err
}

// Speaker returns the folder of the node that invites for a store: the first that is present and has not left.
func Speaker(l seats.Layout) (dir string, found bool) {
	for _, seat := range Present(l) {
		list, noList := participants.Read(l.NodeDir(seat))
		keys, noKeys := identity.ReadKeys(l.NodeDir(seat))
		if noList == nil && noKeys == nil && list.CheckCurrent(network.Speaker{Operator: keys.Cert.Operator, Node: keys.Node}) == nil {
			return l.NodeDir(seat), true
		}
	}
	return "", false
}
