package visit

import (
	"context"
	"time"

	"holdfast/internal/fan"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/holders"
)

// Ends lists the certificates that run out soon or have run out. Only a device is told of allowances and grants.
func (v *Visit) Ends() []holders.End {
	return holders.CertificateEnds(v.Charter(), v.finder.Host.Known(), v.council.Now())
}

// evictionsLimit is how long nodes are waited for.
const evictionsLimit = 5 * time.Second

// Evictions lists the operators that have given notice of evicting the vault, or have evicted it.
func (v *Visit) Evictions(ctx context.Context) []holders.End {
	ch := v.Charter()
	var others []ledger.Member
	for _, n := range v.finder.Host.Known() { // also those that drain
		c := n.Certificate
		if _, isMember := ch.MemberByNode(c.Node); !isMember && !n.Seen.IsZero() && ch.Admits(c.Operator) {
			others = append(others, ledger.Member{Operator: c.Operator, Node: c.Node, Name: holders.NameIn(ch, c)})
		}
	}
	var answers []holders.EvictionAnswer
	for _, some := range fan.Map([][]ledger.Member{ch.Members, others}, fan.All, func(asked []ledger.Member) []holders.EvictionAnswer {
		return holders.AskEvictions(ctx, v.finder.Client, ch.ID(), asked, holders.EvictionPatience(asked, evictionsLimit))
	}) {
		answers = append(answers, some...)
	}
	return holders.EvictionEnds(v.council, answers)
}

// Departures lists the members that leave.
func (v *Visit) Departures(ctx context.Context) []holders.End {
	all := holders.FindDepartures(ctx, v.finder.Host, v.chain, v.council.Now())
	return requests.WithPending(all, v.Charter(), func() ([]requests.Case, error) { return v.Cases(ctx) })
}
