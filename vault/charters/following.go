package charters

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/errkind"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/store/seats"
)

// This file holds the rule of which vaults follow their operators.

// ErrCannotFollow says that a vault's members are not of the kind that can replace each other.
var ErrCannotFollow = errkind.New(errkind.Invalid, "the vault cannot follow its operators")

// Consent is what an owner has said about following.
type Consent int

// The answers.
const (
	Unsaid  Consent = iota // a new vault follows where it can, and an existing one stays as it is
	Given                  // what cannot follow is an error
	Refused                // the vault does not follow
)

// Following is an owner's wish about whether a vault follows its operators.
type Following struct {
	Consent Consent
	After   time.Duration // of absence, a member is replaced; zero means ledger.DefaultAbsence
}

// FollowingOf returns the wish for a vault that takes the place of an old one. An old vault that could have
// followed, and does not, hands that choice on.
func FollowingOf(old ledger.Charter) Following {
	couldFollow := Following{}.check(old.Network, ZonesOf(old.Members)) == nil
	if couldFollow && !old.Follows() {
		return Following{Consent: Refused}
	}
	return Following{After: old.AbsentAfter()}
}

func (f Following) follow() ledger.Follow {
	return ledger.Follow{AbsentAfter: int64(cmp.Or(f.After, ledger.DefaultAbsence) / time.Second)}
}

// Site is where a new vault would be.
type Site struct {
	Network string
	Closed  bool
	Zones   []string   // one for each member
	Nodes   []p2p.Node // all that have answered
}

// Decide returns the consent in a new vault's charter; zero if it does not follow.
//
// SPEC: A new vault in a closed network follows if it has at least four members, none in an own store, and all nodes read version 3.
func (f Following) Decide(at Site) (ledger.Follow, error) {
	hasFollowed := f.After != 0 // see FollowingOf
	isUsual := at.Closed || hasFollowed
	isDefault := f.Consent == Unsaid && isUsual
	if !isDefault && f.Consent != Given {
		return ledger.Follow{}, nil
	}
	err := errors.Join(f.check(at.Network, at.Zones), checkNodesRead(ledger.CharterV3, at.Nodes))
	switch {
	case err == nil:
		return f.follow(), nil
	case isDefault:
		return ledger.Follow{}, nil
	}
	return ledger.Follow{}, err
}

// HeldBackBy names the nodes whose old programs are all that keeps a new vault from following by default.
func (f Following) HeldBackBy(at Site) (names []string) {
	nodes := at.Nodes
	at.Nodes = nil
	if follow, _ := f.Decide(at); follow == (ledger.Follow{}) { // an error is the creation's to report
		return nil
	}
	for _, n := range nodes {
		if n.TooOldFor(ledger.CharterV3) {
			names = append(names, n.Certificate.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// check refuses a time or members with which no vault follows.
func (f Following) check(network string, zones []string) error {
	isSeat := func(zone string) bool {
		_, ok := seats.ParseZone(zone)
		return ok
	}
	switch {
	case slices.ContainsFunc(zones, isSeat):
		return fmt.Errorf("%w: a store of your own has some of its votes", ErrCannotFollow)
	case len(zones) < ledger.LeastFollowingMembers:
		return fmt.Errorf("%w: that takes %d members, and it has %d", ErrCannotFollow, ledger.LeastFollowingMembers, len(zones))
	}
	return ledger.CheckAbsence(network, cmp.Or(f.After, ledger.DefaultAbsence))
}

// ZonesOf returns the zone of each member.
func ZonesOf(members []ledger.Member) []string {
	zones := make([]string, len(members))
	for i, m := range members {
		zones[i] = m.Zone
	}
	return zones
}
