package pass

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/addressbook"
	"holdfast/p2p/networkrpc"
)

// ErrUnclaimed says that a vault's members know no closed network that has claimed it.
var ErrUnclaimed = errors.New("this vault does not belong to a closed network")

// OfVault returns the closed network of a vault, refreshed. It needs no pass: a machine that was
// recovered from the words asks the members. What it finds is saved, unless the home has another network.
//
// SPEC: It believes a list that holds a claim by the vault's owner, and adopts the removals that more than
// half of the members report.
func OfVault(ctx context.Context, home string, h *p2p.Host, charter ledger.Charter) (*Network, network.Round, error) {
	n, err := Open(home)
	if err != nil || n.List == nil || !claims(n.List, charter) {
		l, unfound := discover(ctx, networkrpc.Over(h), charter)
		if unfound != nil {
			return nil, nil, unfound
		}
		switch {
		case errors.Is(err, ErrNone):
			n = &Network{ID: l.ID(), Name: l.Name(), home: home, Book: addressbook.Book{Dir: home}}
		case err != nil || n.ID != l.ID():
			n = &Network{ID: l.ID(), Name: l.Name()}
		}
		if n.List == nil {
			n.List = l
		}
	}
	round, err := n.Refresh(ctx, h)
	return n, round, err
}

// ListOf asks a vault's members for the list of its closed network, as OfVault does, and saves nothing.
func ListOf(ctx context.Context, h *p2p.Host, charter ledger.Charter) (*network.List, error) {
	return discover(ctx, networkrpc.Over(h), charter)
}

func claims(l *network.List, charter ledger.Charter) bool {
	_, claimed := l.OfOwner(charter.Owner)
	return claimed && l.Name() == charter.Network
}

func discover(ctx context.Context, client networkrpc.Client, charter ledger.Charter) (*network.List, error) {
	answers := fan.Map(charter.Members, fan.All, func(m ledger.Member) fetched { return fetchFrom(ctx, client, m.Node) })
	at := slices.IndexFunc(answers, func(f fetched) bool { return f.list != nil && claims(f.list, charter) })
	if at < 0 {
		if slices.ContainsFunc(answers, func(f fetched) bool { return f.err == nil || errors.Is(f.err, p2p.ErrNotFound) }) {
			return nil, ErrUnclaimed
		}
		if i := slices.IndexFunc(answers, func(f fetched) bool { return refusal(f.err) }); i >= 0 {
			return nil, fmt.Errorf("the list of participants is %w, because %s refuses: %w", p2p.ErrUnreachable, charter.Members[i].Name, answers[i].err)
		}
		return nil, fmt.Errorf("ask the members for the list of participants: %w", p2p.ErrUnreachable)
	}
	l, reports := answers[at].list, map[ident.PublicKey][]network.Removal{}
	for _, f := range answers {
		if f.list == nil || f.list.ID() != l.ID() {
			continue
		}
		l, _ = l.With(f.list.Records()...) // they are verified, so only room can lack
		for _, r := range f.list.Adopt(f.removed...).Removals() {
			reports[r.Participant] = append(reports[r.Participant], r)
		}
	}
	for _, removals := range reports {
		if len(removals) > len(charter.Members)/2 {
			l = l.Adopt(removals...)
		}
	}
	return l, nil
}
