package node

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/network"
)

// This file holds which changes of operators the owners of this member's vaults could no longer make by their words alone.

const fixedSeatsPath = "/fixed-seats"

// eachChain calls f for the vaults in which this node votes.
func (n *Node) eachChain(ctx context.Context, f func(ledger.Chain)) error {
	return n.volume.Use(ctx, func(p *volume.Stores) error {
		for _, vault := range p.Member.All() {
			chain, err := p.Member.Chain(vault)
			if err != nil {
				continue // the alerts name a ledger that cannot be read
			}
			if m, votes := chain.Current().Member(n.keys.Cert.Operator); votes && m.Node == n.keys.Cert.Node {
				f(chain)
			}
		}
		return nil
	})
}

// stranger stands for a key that no charter has.
func stranger() ident.PublicKey { return ident.NewPrivateKey([ident.SeedSize]byte{}).Public() }

// isFixed reports whether giving the seats of some nodes to other nodes needs guardians.
func isFixed(chain ledger.Chain, leaving []ident.PublicKey, now time.Time) bool {
	next := chain.Current()
	next.Members = slices.Clone(next.Members)
	for i, m := range next.Members {
		if slices.Contains(leaving, m.Node) {
			next.Members[i].Node = stranger()
		}
	}
	return len(chain.Waiting(next, now).Lowers) > 0
}

// serveFixedSeats counts the members that drain as replaced first.
func (n *Node) serveFixedSeats(w http.ResponseWriter, r *http.Request) {
	leaving, vaults := []ident.PublicKey{n.keys.Cert.Node}, []string{}
	for _, known := range n.host.Known() {
		if known.State == p2p.Draining {
			leaving = append(leaving, known.Certificate.Node)
		}
	}
	err := n.eachChain(r.Context(), func(chain ledger.Chain) {
		if !chain.Current().Follows() && isFixed(chain, leaving, n.now()) {
			vaults = append(vaults, chain.ID().String())
		}
	})
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(vaults); err != nil {
		n.log.Debug("fixed seats not sent", "error", err)
	}
}

// AskFixedSeats asks the node that runs in dir for the IDs of the vaults whose owners can replace it as a member
// only with the approval of guardians.
func AskFixedSeats(ctx context.Context, dir string) (vaults []string, _ error) {
	p, err := adminGet(ctx, dir, fixedSeatsPath)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(p, &vaults); err != nil {
		return nil, fmt.Errorf("read fixed seats: %w", err)
	}
	return vaults, nil
}

// isShut reports whether a vault can never admit one more operator. The newcomers that wait for it count as
// admitted, and those that have left the network as removed.
func isShut(chain ledger.Chain, participants []network.Participant, now time.Time) bool {
	next := chain.Current()
	if len(next.Guardians) > 0 || next.Follows() {
		return false
	}
	next.Members, next.Admitted = slices.Clone(next.Members), append(slices.Clone(next.Admitted), stranger())
	named := map[ident.PublicKey]bool{}
	noteOperators(named, chain)
	for _, p := range participants {
		switch {
		case !p.Votes():
			next.Members = slices.DeleteFunc(next.Members, func(m ledger.Member) bool { return m.Operator == p.Key })
			next.Admitted = slices.DeleteFunc(next.Admitted, func(o ident.PublicKey) bool { return o == p.Key })
		case !named[p.Key] && p.Since.After(ledger.Time(chain.First().Created)):
			next.Admitted = append(next.Admitted, p.Key)
		}
	}
	return slices.ContainsFunc(chain.Waiting(next, now).Lowers, func(r ledger.Reason) bool { return r.Rule == ledger.RuleStrangers })
}

// countShut returns in how many vaults this node votes, and how many of them can admit no further operator.
// A seat counts none, since the operators of a store give their seats to newcomers.
func (n *Node) countShut(ctx context.Context) (vaults, shut uint64) {
	l := n.keeper.List()
	if l == nil || n.orders != nil {
		return 0, 0
	}
	participants := l.Participants()
	_ = n.eachChain(ctx, func(chain ledger.Chain) { // a volume that is away knows of no vault
		vaults++
		if isShut(chain, participants, n.now()) {
			shut++
		}
	})
	return vaults, shut
}
