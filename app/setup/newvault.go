package setup

import (
	"cmp"
	"time"

	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

// newerSnapshots is how many newer snapshots automatic expiry leaves.
const newerSnapshots = 7

// CreateOptions describes the vault that the answers have chosen.
func (p *Plan) CreateOptions(past longpast.Rule, o local.Options) vault.CreateOptions {
	c := vault.CreateOptions{
		Name: p.Name, Network: p.Offer.Network, Bootstrap: p.Offer.Bootstrap, Device: p.Host, Rights: ledger.Full, Options: o,
		Guardians: p.People, Threshold: p.Threshold, GuardedMembers: len(p.People) > 0,
	}
	c.LongPast = past
	c.Retention, c.Cooling, c.Trash = p.Span(Retention), p.Span(Cooling), p.Span(Trash)
	if after := int64(p.Span(Expiry) / time.Second); after > 0 {
		c.Expiry = ledger.Expiry{After: after, Newer: newerSnapshots}
	}
	if p.Churn && c.Expiry.After > 0 {
		c.Expiry.Newer = 1
	}
	c.StrictHolds = p.StrictLimit
	for _, op := range p.Chosen {
		c.Operators = append(c.Operators, op.Key)
	}
	for _, op := range p.Missed(p.Chosen) {
		c.Missed = append(c.Missed, op.Key)
	}
	c.Following = p.following()
	if follow, err := p.Follow(); err == nil && follow == (ledger.Follow{}) {
		c.Following.Consent = charters.Refused // the owner has not been told whom it would trust
	}
	return c
}

// following returns the wish of the flag, or else that of the vault before a move.
func (p *Plan) following() charters.Following {
	if p.Following.Consent == charters.Unsaid && p.Replaced != nil {
		return charters.FollowingOf(*p.Replaced)
	}
	return p.Following
}

// Follow returns the consent that a vault of the chosen operators gets; zero if it does not follow them.
func (p *Plan) Follow() (ledger.Follow, error) { return p.following().Decide(p.followingSite()) }

// HeldBackBy names the nodes whose old programs keep that vault from following them.
func (p *Plan) HeldBackBy() []string { return p.following().HeldBackBy(p.followingSite()) }

func (p *Plan) followingSite() charters.Site {
	at := charters.Site{Network: p.Offer.Network, Closed: p.Offer.Closed, Nodes: p.Offer.nodes}
	for _, op := range p.Chosen {
		at.Zones = append(at.Zones, op.zone)
	}
	return at
}

// CheckGuardians refuses guardians and a threshold that no vault can have.
func (p *Plan) CheckGuardians() error {
	if len(p.People) == 0 && p.Threshold == 0 {
		return nil
	}
	return guardian.Check(p.People, p.Needed())
}

// Needed is how many guardians must agree.
func (p *Plan) Needed() int {
	if len(p.People) == 0 {
		return p.Threshold
	}
	return cmp.Or(p.Threshold, guardian.Majority(len(p.People)))
}

// KitSkipsWaits reports whether the new vault will be all in this machine's store, and without guardians.
func (p *Plan) KitSkipsWaits() bool {
	isInStore := p.OnStore()
	if len(p.Chosen) > 0 {
		isInStore = SeatsAmong(p.Chosen) == len(p.Chosen)
	}
	return isInStore && len(p.People) == 0
}
