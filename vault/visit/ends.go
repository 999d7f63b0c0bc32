package visit

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/format/eviction"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/holders"
	"holdfast/vault/poll"
	"holdfast/vault/requests"
)

// Ends lists the certificates that run out soon or have run out. Only a device is told of allowances and grants.
func (v *Visit) Ends() []holders.End {
	return holders.CertificateEnds(v.Charter(), v.finder.Host.Known(), v.council.Now())
}

// evictionsLimit is how long nodes are waited for. A notice lasts long, so a slow node has many later chances.
const evictionsLimit = 5 * time.Second

// Evictions lists the operators that have given notice of evicting the vault, or have evicted it.
func (v *Visit) Evictions(ctx context.Context) (all []holders.End) {
	ch := v.Charter()
	asked := slices.Clone(ch.Members)
	for _, n := range v.finder.Host.Known() { // also those that drain
		c := n.Certificate
		if _, isMember := ch.MemberByNode(c.Node); !isMember && !n.Seen.IsZero() && ch.Admits(c.Operator) {
			asked = append(asked, ledger.Member{Operator: c.Operator, Node: c.Node, Name: holders.NameIn(ch, c)})
		}
	}
	wait := poll.Wait{Enough: (len(asked) + 1) / 2, Grace: poll.AskGrace, Limit: evictionsLimit}
	for _, a := range poll.Gather(ctx, asked, wait, func(ctx context.Context, m ledger.Member) (eviction.Notice, error) {
		return v.finder.Client.Member(m.Node, ident.Signed{}).Eviction(ctx, ch.ID())
	}) {
		if a.Err == nil && a.Value.Given() {
			all = append(all, holders.EvictionEnd(a.Member, a.Value, v.council.Now()))
		}
	}
	return holders.Earliest(all)
}

// Departures lists the members that leave.
func (v *Visit) Departures(ctx context.Context) []holders.End {
	all := holders.FindDepartures(ctx, v.finder.Host, v.chain, v.council.Now())
	return requests.WithPending(all, v.Charter(), func() ([]requests.Case, error) { return v.Cases(ctx) })
}
