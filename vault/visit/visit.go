package visit

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault/guardian"
	"holdfast/vault/history"
	"holdfast/vault/lookup"
	"holdfast/vault/news"
	"holdfast/vault/poll"
	"holdfast/vault/releases"
	"holdfast/vault/requests"
)

// Visit is a vault as somebody sees it who has no device in it: a guardian. It opens
// nothing and knows no device by name. It is used by one goroutine at a time.
type Visit struct {
	finder   lookup.Finder
	council  poll.Council
	chain    ledger.Chain
	releases *releases.Set // that members have shown in this visit; kept nowhere
	place    guardian.Place
	lanes    func(ledger.Member) laneReader
}

// Open joins the network and finds the vault's members. The caller closes it.
func Open(ctx context.Context, l lookup.Lookup) (*Visit, error) {
	f, nodes, err := l.Connect(ctx)
	if err != nil {
		return nil, err
	}
	chain, err := f.Chain(ctx, l.Vault, nodes)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("find vault: %w", err), f.Close())
	}
	lanes := func(m ledger.Member) laneReader { return f.Client.Member(m.Node, ident.Signed{}) }
	own := l.Options.WithDefaults().Now
	now := func() time.Time { return lookup.JudgedBy(own(), nodes, lookup.MemberOf(chain.Current())) }
	return &Visit{f, poll.Council{
		InForce: chain.Current(), Now: now,
		Grants: func(ident.PublicKey) (g ledger.Grant, enrolled, revoked bool) { return g, false, false },
		Member: func(m ledger.Member) poll.Seat { return f.Client.Member(m.Node, ident.Signed{}) },
	}, chain, releases.New(""), guardian.Place{Vault: l.Vault, Network: chain.Current().Network, Bootstrap: oneOfEach(lookup.MemberAddrs(chain.Current(), nodes))}, lanes}, nil
}

// Place says where the vault is found: what a guardian keeps beside the key.
func (v *Visit) Place() guardian.Place { return v.place }

// oneOfEach sorts addresses so that the first ones are of different nodes.
func oneOfEach(addrs []string) []string {
	seen, again := map[string]bool{}, []string(nil)
	var out []string
	for _, a := range addrs {
		node := a[strings.LastIndex(a, "/")+1:]
		if seen[node] {
			again = append(again, a)
			continue
		}
		seen[node] = true
		out = append(out, a)
	}
	return append(out, again...)
}

// Close leaves the network.
func (v *Visit) Close() error { return v.finder.Close() }

// Charter is the vault's newest.
func (v *Visit) Charter() ledger.Charter { return v.council.InForce }

// Cases lists what was requested, the newest first, and hands each member what it has
// not heard yet.
func (v *Visit) Cases(ctx context.Context) ([]requests.Case, error) {
	cases, _, err := v.docket(ctx)
	return cases, err
}

func (v *Visit) docket(ctx context.Context) ([]requests.Case, poll.Standing, error) {
	shown := releases.Ask(ctx, v.council, v.releases)()
	// What does not verify is not taken in: it must not hide what other members show.
	releases.Learn(ctx, v.council, v.releases, shown, v.charterNamed)
	return requests.Docket(ctx, v.council, v.releases)
}

func (v *Visit) charterNamed(id ident.CID) (ledger.Charter, bool) { return v.chain.At(id) }

// News lists what has happened in the vault, as far as somebody without a device may know
// it: devices have no names. If there may be more that too few members answered for, the news
// come with an error.
func (v *Visit) News(ctx context.Context) ([]news.News, error) {
	cases, st, err := v.docket(ctx)
	if err != nil {
		return nil, err
	}
	return news.Chronicle{
		Charters: v.chain.Since(v.chain.ID()), Device: func(history.Link) string { return "" }, Owner: v.lane(ctx, v.council.InForce.Owner, poll.Wait{Enough: len(v.council.InForce.Members), Limit: poll.AskLimit}), Cases: cases,
		Released: v.releases.CertifiedAt, Unusual: v.tookFromSilent(ctx), Now: v.council.Now(),
	}.WithUndoEnds(ctx, v.council).News(), st.Enough()
}

// lane fetches the entries of a lane from the member that proves most.
func (v *Visit) lane(ctx context.Context, lane ident.PublicKey, wait poll.Wait) (longest []history.Link) {
	for _, a := range poll.Gather(ctx, v.council.InForce.Members, wait, func(ctx context.Context, m ledger.Member) ([]history.Link, error) {
		return v.laneOf(ctx, m, lane)
	}) {
		if len(a.Value) > len(longest) { // also of one that broke off: each link is proved
			longest = a.Value
		}
	}
	return longest
}

// laneOf fetches a lane from one member.
func (v *Visit) laneOf(ctx context.Context, m ledger.Member, lane ident.PublicKey) (links []history.Link, err error) {
	for {
		page, err := v.lanes(m).Links(ctx, v.chain.ID(), lane, int64(len(links)+1), ledgerrpc.MaxLinks)
		if err != nil || len(page) == 0 {
			return links, err
		}
		for _, p := range page {
			l, err := v.prove(p, lane, int64(len(links)+1))
			if err != nil || len(links) > 0 && l.Entry.Prev != links[len(links)-1].CID {
				return links, errors.Join(poll.ErrFork, err)
			}
			links = append(links, l)
		}
	}
}

// prove verifies an encoded link, which must stand in a lane at a height.
func (v *Visit) prove(encoded []byte, lane ident.PublicKey, height int64) (history.Link, error) {
	link, err := ledger.ParseLink(encoded)
	if err != nil {
		return history.Link{}, err
	}
	e, cert, err := v.chain.Verify(link)
	if err != nil || e.Lane != lane || e.Height != height {
		return history.Link{}, errors.Join(poll.ErrFork, err)
	}
	return history.Link{CID: e.CID(), Entry: e, Time: cert.Time()}, nil
}

// Case finds a request by the beginning of its name.
func (v *Visit) Case(ctx context.Context, ref string) (requests.Case, error) {
	cases, err := v.Cases(ctx)
	if err != nil {
		return requests.Case{}, err
	}
	return requests.Find(cases, ref)
}

// Opine approves or vetoes a request with a guardian's key. It returns how many
// members keep the opinion.
func (v *Visit) Opine(ctx context.Context, k requests.Case, stance ledger.Stance, key ident.PrivateKey) (int, error) {
	return requests.Opine(ctx, v.council, k, stance, key)
}

// Undo takes a case's certified releases back with a guardian's key, and returns how
// many.
func (v *Visit) Undo(ctx context.Context, k requests.Case, key ident.PrivateKey) (int, error) {
	return requests.Undo(ctx, v.council, k, key)
}
